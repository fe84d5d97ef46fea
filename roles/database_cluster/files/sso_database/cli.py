"""The command line of sso-database-tool: reads the settings, runs one action, and translates its errors."""

import argparse
import contextlib
import json
import os
import signal
import sys
import syslog
from pathlib import Path

from .agent import Agent, Transition
from .errors import Failure, Timeout
from .members import Members
from .pacemaker import Score
from .pair import YES
from .postgres import Postgres
from .rejoin import rejoin
from .settings import require_restartable
from .system import become_postgres

SETTINGS = Path("/etc/holdfast/sso-database.json")
OCF_SUCCESS, OCF_ERROR, OCF_PROMOTED, OCF_FAILED_PROMOTED = 0, 1, 8, 9
TIME_TO_END = 2  # seconds between our own time limit and Pacemaker's
AGENT_ACTIONS = ("start", "stop", "promote", "demote", "monitor", "notify")
COMMANDS = {
    "rejoin": "repair or replace this member's copy, so that it can follow the primary",
    "may-restart": "say whether PostgreSQL would start again with what is configured",
    "check-pair": "with two members: continue alone, or take the other member back, if that is due",
    "accept-loss": "with two members: the other one never comes back. Give up what only it has, and have this one promoted",
}


def _meta(name: str) -> str:
    return os.environ.get(f"OCF_RESKEY_CRM_meta_{name}", "")


def _read_agent() -> Agent:
    settings = json.loads(SETTINGS.read_text())
    postgres = Postgres(Path(settings["binaries"]), Path(settings["configuration"]), Path(settings["data"]), int(settings["port"]))
    members = Members(settings["name"], settings["members"], int(settings.get("size") or len(settings["members"])), settings["login"], postgres)
    return Agent(members, settings.get("address", ""))


def _limit_time() -> None:
    """Fail with a reason before Pacemaker kills this program."""
    seconds = int(_meta("timeout") or 60_000) // 1000 - TIME_TO_END

    def interrupt(*_arguments: object) -> None:
        signal.alarm(1)  # also end what runs after this error
        raise Timeout(f"the action did not end within {seconds} s")

    signal.signal(signal.SIGALRM, interrupt)
    signal.alarm(max(seconds, 1))


def _run_action(agent: Agent, action: str) -> None:
    name = agent.members.name
    transition = Transition(
        was_primary=name in _meta("notify_promoted_uname").split(),
        will_stop=name in _meta("notify_stop_uname").split(),
        promotes_another=bool(set(_meta("notify_promote_uname").split()) - {name}),
    )
    match action:
        case "start":
            agent.start(transition)
        case "stop":
            agent.stop()
        case "promote":
            agent.promote(transition)
        case "demote":
            agent.demote(transition)
        case "notify":
            agent.notify(after_stop=_meta("notify_operation") == "stop")
        case "monitor" if _meta("interval") in ("", "0"):
            agent.probe()
        case "monitor" if agent.postgres.is_standby():
            agent.monitor_standby()
        case "monitor":
            agent.monitor_primary()


def _run_command(agent: Agent, command: str) -> None:
    if command == "rejoin":
        print(rejoin(agent.members, agent.members.addresses, may_clone=True))
    elif command == "may-restart":
        require_restartable(agent.postgres)
    elif agent.pair is None:
        raise Failure(f"{command} is only for a cluster of two members")
    elif command == "check-pair":
        with contextlib.suppress(BlockingIOError), agent.pair.locked(waits=False):  # the previous check may still run
            agent.pair.check_standby()
    else:
        with agent.pair.locked():
            agent.pair.set_value(agent.members.name, YES)
        agent.pacemaker.set_score(Score.BEST)


def main() -> int:
    parser = argparse.ArgumentParser(prog="sso-database-tool", description="Runs this member of the database cluster.")
    commands = parser.add_subparsers(dest="command", required=True)
    for command, text in (COMMANDS | dict.fromkeys(AGENT_ACTIONS, "for Pacemaker only")).items():
        commands.add_parser(command, help=text)
    command = parser.parse_args().command
    os.chdir("/")
    os.umask(0o077)
    syslog.openlog("sso-database")
    is_primary_monitor = False
    try:
        agent = _read_agent()
        become_postgres()
        if command in COMMANDS:
            _run_command(agent, command)
        else:
            _limit_time()
            is_primary_monitor = command == "monitor" and not agent.postgres.is_standby()
            _run_action(agent, command)
    except (Failure, OSError) as error:
        signal.alarm(0)
        syslog.syslog(f"{command}: {error}")
        print(f"{'error: ' if command in COMMANDS else 'ocf-exit-reason:'}{error}", file=sys.stderr)
        return OCF_FAILED_PROMOTED if is_primary_monitor else OCF_ERROR
    signal.alarm(0)
    return OCF_PROMOTED if is_primary_monitor else OCF_SUCCESS
