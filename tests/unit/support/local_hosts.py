# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Hosts for real runs of Ansible that are directories of this machine.

The actions give their scripts to `sh`. Each host has its own, which moves /etc/ssod and the lease into the host's directory. Without it,
a server with a local connection would write to this machine's /etc and /run.
"""

import pathlib
import sys
import typing as t

LOGIN_SHELL = """#!/bin/sh
PATH={root}/bin:$PATH exec /bin/sh "$@"
"""
SH = """#!/bin/bash
[ $# = 0 ] || exec /bin/sh "$@"
set -o pipefail
sed -E 's#([ <>])(/etc/ssod|/etc/postgresql|/run/holdfast-lease)#\\1{root}\\2#g' | /bin/sh | sed 's#^==> {root}#==> #'
"""


def make_host(root: pathlib.Path, directory: t.Mapping[str, str] | None = None) -> dict[str, t.Any]:
    """Return the host's variables. `directory` has the files of /etc/ssod/admin."""
    for name in ("bin", "run", "etc/ssod/tls", "etc/ssod/admin"):
        (root / name).mkdir(parents=True, exist_ok=True)
    for name, text in {"bin/login": LOGIN_SHELL, "bin/sh": SH}.items():
        (root / name).write_text(text.format(root=root))
        (root / name).chmod(0o755)
    for name, text in (directory or {}).items():
        (root / "etc/ssod/admin" / name).write_text(text)
    connection = {"ansible_connection": "local", "ansible_shell_executable": f"{root}/bin/login"}
    return connection | {"ansible_python_interpreter": sys.executable, "ansible_become": False}
