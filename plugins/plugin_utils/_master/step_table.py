# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""The table of steps in the reports of a promotion and of a rotation."""

import typing as t

from ansible_collections.holdfast.sso.plugins.plugin_utils._model.servers import ServerInfo, server_states

Step = tuple[str, str]  # what was done, and its result


def format_steps(steps: t.Iterable[Step]) -> str:
    rows = [("step", "result"), *steps]
    width = max(34, *(len(name) for name, _result in rows))
    return "\n".join(f"{name:{width}}  {result}" for name, result in rows)


def describe_selftest(selftest: ServerInfo, *, info: ServerInfo, check_mode: bool) -> Step:
    """`selftest` is the result of server_info with that option. `info` is an earlier result, for a run without a self-test."""
    states = server_states(info, selftest)
    return "encrypted and decrypted", "would be tried" if check_mode else f"on {len(states['proved'])} of {len(states['answering'])} servers"
