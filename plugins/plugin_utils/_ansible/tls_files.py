# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""The script that prints the TLS files of a host. A module would take several times as long, mostly to be packed and started."""

import shlex
import typing as t

# plugin_utils/_admin/ownership.py reads this form. Of a private key, it prints only the public half.
SCRIPT = """for file in {paths}; do
  [ -e "$file" ] || continue
  stat --format '== %a %U %G %n' "$file"
  case $file in
    *.key) ! grep -q -x -e '-----BEGIN PRIVATE KEY-----' "$file" || openssl pkey -in "$file" -pubout </dev/null ;;
    *) cat "$file" ;;
  esac
  echo
done
"""


def make_script(paths: t.Iterable[str]) -> str:
    return SCRIPT.format(paths=" ".join("~/" + shlex.quote(path[2:]) if path.startswith("~/") else shlex.quote(path) for path in paths))
