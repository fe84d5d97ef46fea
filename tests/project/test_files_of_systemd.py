# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The roles let systemd open only files that the SELinux policy of Enterprise Linux allows it. No test host enforces a policy, so this reads
the roles. In the policy of CentOS Stream 9, `init_t` may read files below /etc and /run, and run the programs in /usr/bin. It may not
read `var_t`, the label of /var/cache.
"""

from __future__ import annotations

import pathlib
import re

from ansible_collections.holdfast.sso.plugins.module_utils._deliveries.request import CREDENTIALS_DIRECTORY
from ansible_collections.holdfast.sso.plugins.module_utils._ssod import layout
from ansible_collections.holdfast.sso.plugins.plugin_utils._recovery.scratch import in_unit

ROOT = pathlib.Path(__file__).resolve().parents[2]
OPENS_A_FILE = re.compile(
    r"\b(?:LoadCredential\w*|ImportCredential|EnvironmentFile|Standard(?:Input|Output|Error)|OpenFile|PIDFile|RootImage)=(?!null|socket|journal)"
)
SOURCES = {
    str(path.relative_to(ROOT)): re.sub(r"(?m)^\s*[#;].*", "", path.read_text(encoding="utf-8"))
    for pattern in ("playbooks/*.yml", "roles/*/[dfhtv]*/**/*", "plugins/plugin_utils/_recovery/*.py")
    for path in ROOT.glob(pattern)
    if path.is_file() and path.suffix != ".pyc"
}


def count_in_sources(pattern: re.Pattern[str]) -> dict[str, int]:
    return {name: count for name, text in SOURCES.items() if (count := len(pattern.findall(text)))}


def test_no_other_setting_lets_systemd_open_a_file() -> None:
    """If you add one, test its path below."""
    assert count_in_sources(OPENS_A_FILE) == {"plugins/plugin_utils/_recovery/scratch.py": 1, "roles/server/templates/sealing.conf.j2": 1}


def test_delivered_credentials_are_below_etc() -> None:
    assert CREDENTIALS_DIRECTORY.startswith("/etc/")


def test_recovery_check_mode_and_drill_start_their_units_with_the_same_command() -> None:
    others = {"roles/cluster/files/sso-cluster-guard": 1}
    others["roles/database_cluster/tasks/restart_here.yml"] = 1
    assert count_in_sources(re.compile("systemd-run")) == {"plugins/plugin_utils/_recovery/scratch.py": 1, **others}


def test_unit_of_the_recovery_loads_credentials_only_from_run_and_starts_with_a_program_of_usr() -> None:
    command = in_unit({"kind": "share", "files": ["share", "other share"]}, [])
    assert [word.rpartition(":")[2] for word in command if OPENS_A_FILE.search(word)] == ["/run/holdfast-proof/opener-0", "/run/holdfast-proof/opener-1"]
    assert command[-1] == "/usr/bin/env"


def test_ssod_loads_credentials_only_from_etc() -> None:
    assert {str(pathlib.PurePath(path).parent) for path in layout.ALL_SEALING_FILES if path.endswith(".cred")} == {"/etc/ssod"}
