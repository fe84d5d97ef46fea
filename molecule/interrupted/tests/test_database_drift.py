"""The role database skips what has nothing to do. It still finds what others have changed, predicts the repair, and makes it."""

from __future__ import annotations

import pytest
from support.environment import Environment

HOST = "all1"
CONFIGURATION = "/etc/postgresql/*/main"
PSQL = "cd / && runuser -u postgres -- psql --no-psqlrc --set ON_ERROR_STOP=1 --command"
# Each command, by what the diff shows of its repair.
DRIFTS = {
    "rules and privileges": {
        "+host sso all all reject": f"sed -i '/^host sso all all reject$/d' {CONFIGURATION}/pg_hba.conf",
        "REVOKE ALL ON DATABASE sso": f"{PSQL} 'GRANT CONNECT ON DATABASE sso TO PUBLIC'",
        "/etc/postgresql/tls (0750 root postgres)": "chmod 0755 /etc/postgresql/tls",
    },
    "settings and rights": {
        "-# by hand": f"chmod 0666 {CONFIGURATION}/conf.d/holdfast.conf && sed -i '1i # by hand' {CONFIGURATION}/conf.d/holdfast.conf",
        "NOCREATEDB": f"{PSQL} 'ALTER ROLE ssod CREATEDB'",
    },
}


@pytest.mark.parametrize("drift", DRIFTS)
def test_drift_is_predicted_and_repaired(drift: str, env: Environment) -> None:
    for command in DRIFTS[drift].values():
        env.ssh(HOST, command)
    for arguments in (["--check"], []):
        output = env.run_playbook("site", "--diff", *arguments).output
        assert [repair for repair in DRIFTS[drift] if repair not in output] == []
    too_much = "SELECT has_database_privilege('public', 'sso', 'CONNECT') OR rolcreatedb FROM pg_roles WHERE rolname = 'ssod'"
    assert env.ssh(HOST, f'{PSQL} "{too_much}" --tuples-only').strip() == "f"


def test_a_complete_database_needs_few_tasks(env: Environment) -> None:
    run = env.run_playbook("site")
    assert run.changed == 0
    assert run.output.count("TASK [holdfast.sso.database :") <= 3
