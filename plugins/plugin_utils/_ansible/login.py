# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Decides how long a task waits for the login to a host.

ssh has one limit for the TCP connection, a bastion and the key exchange, and Ansible uses the same limit for sudo. So a limit that finds a
dead host quickly also ends a slow login. `ask_patiently` tells the two apart.
"""

import contextlib
import re
import signal
import time
import typing as t

from ansible import constants as C
from ansible.errors import AnsibleConnectionFailure
from ansible.plugins.action import ActionBase
from ansible.plugins.loader import connection_loader

HostVars = t.Mapping[str, t.Mapping[str, t.Any]]

MIN_LOGIN_SECONDS = 30
QUICK_SECONDS = 3
# What a task with a time limit has left for its module, after the slowest login.
MODULE_SECONDS = 15
NO_PROMPT = "waiting for privilege escalation prompt"
# The host, or a bastion, has accepted the connection. Without a TCP connection, ssh says "connect to host".
UNFINISHED_LOGIN = re.compile(rf"timed out during banner exchange|Connection to \S+ (port \d+ )?timed out|{NO_PROMPT}")


def configured_seconds(host: str, hostvars: HostVars) -> int:
    """The user's own timeout for this host: from the inventory, --timeout, the environment or ansible.cfg."""
    variables = hostvars[host] if host in hostvars else {}  # Ansible's `get` ignores the default
    if seconds := variables.get("ansible_ssh_timeout") or variables.get("ansible_timeout"):
        return int(seconds)
    ssh = connection_loader.get("ssh", class_only=True)
    return int(C.config.get_config_value("timeout", plugin_type="connection", plugin_name=ssh._load_name))


def login_seconds(host: str, hostvars: HostVars) -> int:
    return max(MIN_LOGIN_SECONDS, configured_seconds(host, hostvars))


def ssh_timeout(host_is: str, *, host: str, short_name: str, hostvars: HostVars) -> int:
    """The value of ansible_ssh_timeout. playbooks/vars/connection.yml describes `host_is`.

    In a delegated task, inventory_hostname is still the host of the play. Only `short_name` is that of the host to which Ansible connects.
    """
    if host_is == "optional":
        return QUICK_SECONDS
    if short_name not in (host, host.partition(".")[0]):
        host = next((name for name in hostvars if short_name in (name, name.partition(".")[0])), short_name)
    return {"wanted": configured_seconds, "needed": login_seconds}[host_is](host, hostvars)


def task_timeout(*, host: str, hostvars: HostVars, at_least: int = 0) -> int:
    """A value for the keyword `timeout` that leaves time for a first attempt to log in, for a patient one, and for a module."""
    first_attempt = min(configured_seconds(host, hostvars), MIN_LOGIN_SECONDS)
    return max(at_least, first_attempt + login_seconds(host, hostvars) + MODULE_SECONDS)


class _TimeIsUp(BaseException):
    """This is no Exception, because Ansible would then try the connection again."""


@contextlib.contextmanager
def time_limit(seconds: int) -> t.Iterator[None]:
    """Raise AnsibleConnectionFailure after this time. ssh waits for ever if a host has lost its power since the login."""

    def interrupt(*_unused: object) -> t.NoReturn:
        raise _TimeIsUp

    if signal.getitimer(signal.ITIMER_REAL)[0]:  # the task has a limit of its own
        yield
        return
    handler = signal.signal(signal.SIGALRM, interrupt)
    signal.alarm(seconds)
    try:
        yield
    except _TimeIsUp:
        raise AnsibleConnectionFailure(f"no answer within {seconds} s") from None
    finally:
        signal.alarm(0)
        signal.signal(signal.SIGALRM, handler)


def ask_patiently[Result](action: ActionBase, ask: t.Callable[[], Result], task_vars: t.Mapping[str, t.Any] | None) -> Result:
    """Return the result of `ask`. If a short limit ends a login that has begun, ask again with the limit for a host that is needed."""
    connection, variables = action._connection, task_vars or {}
    began, has_reconnected = time.monotonic(), False
    while True:
        try:
            return ask()
        except AnsibleConnectionFailure as error:
            if not (UNFINISHED_LOGIN.search(str(error)) and connection.has_option("timeout")):
                raise
            seconds = login_seconds(action._task.delegate_to or variables["inventory_hostname"], variables["hostvars"])
            if connection.get_option("timeout") >= seconds or action._templar.template(variables.get("_sso_skips_slow_login", False)):
                raise AnsibleConnectionFailure(f"no login within {time.monotonic() - began:.0f} s: {error}") from None
            if NO_PROMPT in str(error) and not has_reconnected:
                # ssh may still have a connection to a host that has lost its power. A new one shows that within the short limit.
                connection.reset()
                has_reconnected = True
            else:
                connection.set_option("timeout", seconds)
