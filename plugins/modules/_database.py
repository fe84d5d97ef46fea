#!/usr/bin/python

# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Make a PostgreSQL hold the SSO database."""

from __future__ import annotations

DOCUMENTATION = r"""
module: _database
short_description: "Private: make a PostgreSQL hold the SSO database"
version_added: 0.6.0
author:
  - Holdfast maintainers (!UNKNOWN)
description:
  - Each step compares with what PostgreSQL has now, so the next run completes an interrupted one.
  - Before any step, the module refuses settings that keep SSO servers out, or that would harm the programs of other databases.
  - Only the roles of this collection use this module. It can change in any release.
options:
  steps:
    description: The steps, in their order. Each is a method of C(Steps) in this module.
    type: list
    elements: str
    choices: [prepare, make_tls_directory, write_settings, allow_servers, start, reload, restart, make_database, disconnect]
    required: true
  wanted:
    description: What the inventory says. The action reads it from the variables of the role.
    type: dict
    required: true
  is_survey:
    description: In check mode, whether to accept a PostgreSQL that does not answer, or whose files have a fault.
    type: bool
    default: false
  packages:
    description: Packages that the caller installs if they are missing. The first one has PostgreSQL's server.
    type: list
    elements: str
    default: []
  package_manager:
    description: The host's package manager.
    type: str
    choices: [apt, dnf]
    default: apt
attributes:
  diff_mode:
    support: full
extends_documentation_fragment:
  - holdfast.sso._ssod
  - holdfast.sso._attributes
"""

EXAMPLES = r"""
- name: Make the SSO database and its owner
  holdfast.sso._database:
    steps: [make_database]
"""

RETURN = r"""#"""

import glob
import json
import os
import re
import shlex
import shutil
import stat
import typing as t

from ansible_collections.holdfast.sso.plugins.module_utils._api.client import SsodError
from ansible_collections.holdfast.sso.plugins.module_utils._api.module import Fields, SsoModule
from ansible_collections.holdfast.sso.plugins.module_utils._host.files import staged_file
from ansible_collections.holdfast.sso.plugins.module_utils._host.managed_files import ManagedFile, make_directory
from ansible_collections.holdfast.sso.plugins.module_utils._host.packages import find_missing_packages
from ansible_collections.holdfast.sso.plugins.module_utils._host.programs import as_user, find_fault, make_shell, run_program
from ansible_collections.holdfast.sso.plugins.module_utils._postgresql import plan, settings
from ansible_collections.holdfast.sso.plugins.module_utils._postgresql.clusters import PostgresCluster, choose_cluster, find_clusters, read_text
from ansible_collections.holdfast.sso.plugins.module_utils._postgresql.server import PostgreSQL, read_postgres_state, reload_postgres_settings
from ansible_collections.holdfast.sso.plugins.module_utils._ssod.host_state import describe_files

STEPS = ["prepare", "make_tls_directory", "write_settings", "allow_servers", "start", "reload", "restart", "make_database", "disconnect"]
SPEC: dict[str, t.Any] = {
    "steps": {"type": "list", "elements": "str", "choices": STEPS, "required": True},
    "wanted": {"type": "dict", "required": True},
    "is_survey": {"type": "bool", "default": False},
    "packages": {"type": "list", "elements": "str", "default": []},
    "package_manager": {"type": "str", "choices": ["apt", "dnf"], "default": "apt"},
}
SYSTEM_PYTHON = "/usr/bin/python3"
NEWER_PYTHON = "/usr/bin/python3.12"
CONNECTIONS_QUERY = f"""SELECT json_agg(json_build_object('pid', pid, 'name', client_dn, 'serial', client_serial::text))
  FROM pg_stat_ssl JOIN pg_stat_activity USING (pid) WHERE usename = '{plan.OWNER}'"""  # noqa: S608  only a constant


class Steps:
    """Each step adds to `diff` what it changes, or in check mode, what it would change."""

    def __init__(self, module: SsoModule, cluster: PostgresCluster) -> None:
        self.module, self.cluster, self.wanted = module, cluster, module.params["wanted"]
        self.diff: list[Fields] = []
        self.postgresql = PostgreSQL(module, cluster.data_directory, cluster.binaries)
        self.desired = settings.DesiredPostgresSettings(self.wanted["settings"], f"{cluster.configuration}/conf.d/holdfast.conf", plan.DATABASE)
        self.state: settings.PostgresState | None = None  # None if PostgreSQL does not answer
        self.faults: list[str] = []
        self.statements: list[str] = []
        self.read(must_answer=False)

    def read(self, *, must_answer: bool) -> None:
        self.state = None
        if self.postgresql.is_running(must_answer=must_answer):
            self.state, row = read_postgres_state(self.postgresql, self.desired)
            found = json.loads(self.postgresql.query(plan.DATABASE_QUERY))
            self.faults, self.statements = row["faults"] or [], plan.list_statements(found)
            self.refuse([*settings.postgres_settings_errors(self.state, self.desired), *plan.encoding_errors(found)])
            for warning in settings.postgres_settings_warnings(self.state, self.desired):
                self.module.warn(warning)

    def refuse(self, errors: list[str]) -> None:
        if errors:
            self.module.fail_json(msg=settings.POSTGRES_REFUSAL, reasons=errors, changed=bool(self.diff))

    def may_change(self, change: str | Fields) -> bool:
        """Record a change, and return whether to make it."""
        self.diff.append({"prepared": change} if isinstance(change, str) else change)
        return not self.module.check_mode

    def prepare(self) -> None:
        """Do what Debian's package does by itself, and Red Hat's does not. On Debian, the disk with the data may be new."""
        cluster = self.cluster
        if not has_data(cluster) and self.may_change(f"initialize {cluster.data_directory}"):
            options = ["--encoding=UTF8", "--locale=C.UTF-8", "--auth-local=peer", "--auth-host=scram-sha-256"]
            run_program(self.module, as_user("postgres", f"{cluster.binaries}/initdb", "--pgdata", cluster.data_directory, *options))
        if not cluster.is_from_unit or not has_data(cluster):
            return
        if not os.path.isdir(f"{cluster.configuration}/conf.d"):
            self.make_directory(f"{cluster.configuration}/conf.d", "0700 postgres postgres")
        if not re.search(r"(?m)^\s*include_dir\s*=?\s*'conf\.d'", text := cluster.read("postgresql.conf")):
            self.edit(f"{cluster.configuration}/postgresql.conf", text.removesuffix("\n") + "\ninclude_dir = 'conf.d'\n")
        if make_shell(self.module)(f"systemctl is-enabled {shlex.quote(cluster.unit)}") != "enabled" and self.may_change(f"enable {cluster.unit}"):
            run_program(self.module, ["systemctl", "enable", cluster.unit])

    def make_tls_directory(self) -> None:
        self.make_directory(self.wanted["tls"], "0750 root postgres")

    def write_settings(self) -> None:
        """Without its certificate, PostgreSQL would not start again."""
        files = [self.desired.settings[name] for name in ("ssl_cert_file", "ssl_key_file", "ssl_ca_file")]
        self.refuse([f"{path} is missing: run site.yml" for path in files if not self.module.check_mode and not os.path.exists(path)])
        self.write(self.desired.file, plan.format_settings(self.desired.settings))

    def allow_servers(self) -> None:
        """The list of revoked certificates has its own setting, so that adding or removing a server changes no other one."""
        directory, revoked = self.cluster.configuration, f"{self.wanted['tls']}/revoked.crl"
        if self.wanted["takes_crl"] and os.path.exists(revoked):
            self.write(f"{directory}/conf.d/holdfast-revoked.conf", plan.format_revoked_setting(revoked))
        ident, hba = (self.state.effective[f"{name}_file"] if self.state else f"{directory}/pg_{name}.conf" for name in ("ident", "hba"))
        servers = [*self.wanted["servers"], *self.list_kept_servers(plan.read_logins(read_text(ident)))]
        self.edit(ident, plan.with_block(read_text(ident), plan.list_logins(servers), at_top=False))
        self.edit(hba, plan.with_block(read_text(hba), plan.list_rules(self.wanted["addresses"]), at_top=True))

    def list_kept_servers(self, present: set[str]) -> set[str]:
        """A partial inventory must not lock an enrolled server out. This adds no login, so a forged enrolment gains nothing."""
        kept, query = present - {*self.wanted["servers"], self.wanted["removed_server"]}, self.postgresql.query
        if kept and self.state:
            has_servers = plan.DATABASE in self.state.databases and query("SELECT pg_catalog.to_regclass('public.server')", plan.DATABASE).strip()
            # COPY refuses a view, which would run its owner's code as the superuser.
            kept &= set(query("COPY public.server (name) TO STDOUT", plan.DATABASE).splitlines() if has_servers else ())
        if kept:
            self.module.warn(f"the inventory lacks {', '.join(sorted(kept))}, which may still log in to the SSO database: add it, or run remove_server.yml")
        return kept

    def start(self) -> None:
        if not self.state and self.may_change(f"start {self.cluster.unit}"):
            self.start_unit()

    def reload(self) -> None:
        """A PostgreSQL that is down reads its files when it starts."""
        is_survey = self.module.params["is_survey"]
        if not is_survey and (self.diff or not self.state):
            self.read(must_answer=True)
        if not self.state:
            return
        errors = [] if is_survey else list(self.faults)
        if not self.module.check_mode and settings.is_settings_file_ignored(self.state, self.desired):
            errors.append(f"{self.state.effective['config_file']} does not read {self.desired.file}: add the line include_dir = 'conf.d' to it")
        self.refuse(errors)
        if settings.files_needing_reload(self.state) and self.may_change(f"reload {self.cluster.unit}"):
            self.state = reload_postgres_settings(self.module, self.postgresql, self.state, self.desired)

    def restart(self) -> None:
        names = settings.settings_needing_restart(self.state, self.desired) if self.state else []
        if names and self.may_change(f"restart {self.cluster.unit}, for {', '.join(names)}"):
            if self.module.run_command(["systemctl", "restart", self.cluster.unit])[0] != 0:
                self.module.warn("PostgreSQL did not restart at the first attempt:\n" + "\n".join(self.read_logs()))
            self.start_unit()

    def make_database(self) -> None:
        if not self.state and not self.module.check_mode:
            raise SsodError("database-unavailable", "PostgreSQL does not answer, so the SSO database was not made", "see its log")
        if self.state and self.statements and self.may_change("\n".join(self.statements)):
            self.postgresql.execute(self.statements)

    def disconnect(self) -> None:
        """A removal names its server. After a recovery, a new server may have the name of an old one, so the certificates count."""
        if self.module.check_mode or not self.postgresql.is_running(must_answer=True):
            return
        name, serials = self.wanted["removed_server"], self.wanted["revoked_serials"]
        for each in json.loads(self.postgresql.query(CONNECTIONS_QUERY).strip() or "[]"):
            is_removed = (name and (each["name"] or "").endswith(f"CN={name}")) or each["serial"] in serials
            if is_removed and self.may_change(f"close a connection of {each['name']}"):
                self.postgresql.execute([f"SELECT pg_terminate_backend({each['pid']:d})"])

    def make_directory(self, path: str, permissions: str) -> None:
        if describe_files([], [path]).get(path) != {"permissions": permissions} and self.may_change(f"directory {path} ({permissions})"):
            make_directory(self.module, path, permissions)

    def write(self, path: str, content: str) -> None:
        """Write one of our files with settings, if PostgreSQL accepts it."""
        file, found = ManagedFile(path, content, "0644 postgres postgres"), describe_files([path], [])
        if file.differs(found) and self.may_change(file.diff(found)):
            check = [f"{self.cluster.binaries}/postgres", "-C", "port", "-D", self.cluster.data_directory, "-c", "config_file=%s"]
            if fault := find_fault(self.module, check, content):
                raise SsodError("settings-refused", f"PostgreSQL does not accept the new {path}: {fault}")
            file.write(self.module)

    def edit(self, path: str, text: str) -> None:
        """Replace a file of PostgreSQL in one step. It keeps its owner, its mode and its label of SELinux."""
        before, after = (each.encode(errors="surrogateescape") for each in (read_text(path), text))
        diff = {"before_header": path, "before": before.decode(errors="replace"), "after_header": path, "after": after.decode(errors="replace")}
        if before != after and self.may_change(diff):
            self.refuse([] if os.path.isfile(path) else [f"{path} is missing: restore it"])
            status = os.stat(path)
            with staged_file(os.path.realpath(path)) as staged:
                os.chown(staged.path, status.st_uid, status.st_gid)
                shutil.copystat(path, staged.path)
                staged.write(after, stat.S_IMODE(status.st_mode))
                staged.commit()

    def start_unit(self) -> None:
        code, _unused, errors = self.module.run_command(["systemctl", "start", self.cluster.unit])
        if code == 0:
            self.read(must_answer=True)
        if code != 0 or not self.state:
            self.module.fail_json(msg="PostgreSQL does not start", reasons=[*errors.splitlines(), *self.read_logs()], changed=True)

    def read_logs(self) -> list[str]:
        """systemd's error lacks the reason. PostgreSQL may log elsewhere, or in a file for each day."""
        command = f"journalctl --no-pager --output cat --lines 20 --unit {shlex.quote(self.cluster.unit)}"
        if files := [path for path in glob.glob(self.cluster.log) if os.path.isfile(path)]:
            command += f"; tail --lines 20 {shlex.quote(max(files, key=os.path.getmtime))}"
        return make_shell(self.module)(command).splitlines()


def has_data(cluster: PostgresCluster) -> bool:
    return os.path.exists(f"{cluster.data_directory}/PG_VERSION")


def find_python(module: SsoModule) -> str:
    """The Python that makes the key. ansible-core 2.23 drops the 3.9 of Enterprise Linux 9, where the role installs a newer one."""
    is_old = os.path.realpath(SYSTEM_PYTHON).endswith("3.9") and os.path.exists(NEWER_PYTHON)
    return NEWER_PYTHON if is_old and module.run_command([NEWER_PYTHON, "-c", "import cryptography"])[0] == 0 else SYSTEM_PYTHON


def list_missing_packages(module: SsoModule, has_cluster: bool) -> list[str]:
    """With dnf, any package may have brought the cluster."""
    manager, packages = module.params["package_manager"], module.params["packages"]
    if manager == "dnf":
        return ([] if has_cluster else packages[:1]) + find_missing_packages(module, manager, packages[1:])
    return find_missing_packages(module, manager, packages)


def main() -> None:
    module = SsoModule(SPEC)
    params = module.params
    os.umask(0o022)
    with module.reporting_errors():
        clusters = find_clusters(make_shell(module))
        missing = list_missing_packages(module, bool(clusters))
        try:
            cluster = choose_cluster(clusters, params["wanted"]["cluster"])
        except SsodError as error:
            if set(params["packages"][:1]) & set(missing):  # the package of the server may still make the cluster
                module.exit_json(changed=True, due=params["steps"], missing_packages=missing, cluster=None, has_data=False)
            module.fail_json(msg="refused", reasons=[error.detail])
        steps, due = Steps(module, cluster), []
        for name in params["steps"]:
            count = len(steps.diff)
            getattr(steps, name)()
            due += [name] if len(steps.diff) > count else []
        found = {"missing_packages": missing, "cluster": cluster._asdict(), "has_data": has_data(cluster), "python": find_python(module)}
        module.exit_json(changed=bool(due), diff=steps.diff, due=due, **found)


if __name__ == "__main__":
    main()
