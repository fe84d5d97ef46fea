# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Reads sso_mock_values, the values for a user's own tests. It refuses them wherever the run may be a real one."""

import os
import typing as t

from ansible.utils.display import Display
from ansible_collections.holdfast.sso.plugins.module_utils._api.client import SsodError

VARIABLE = "sso_mock_values"
SERVER_GROUPS = ("sso_servers", "sso_master", "sso_standbys", "sso_cluster")
GUIDE = "docs/guide/test-your-role.md"


class MockValues:
    """Answers the requests of the lookups, as a server does. Its methods raise SsodError."""

    def __init__(self, values: t.Mapping[str, t.Any]) -> None:
        self._values = values

    def get(self, _applications: str, application: str, kind: str, name: str = "", **_query: str) -> dict[str, t.Any]:
        if kind == "config":
            return {"properties": self.read_config(f"{application}/{name}"), "masked": []}
        mapping = self._find(application, "{external_id: ID, credentials: {FIELD: VALUE}}")
        if mapping.keys() != {"external_id", "credentials"} or not isinstance(mapping["credentials"], t.Mapping):
            raise SsodError("invalid-value", f"{application} in {VARIABLE} must have external_id and a dictionary of credentials", f"see {GUIDE}")
        account = _require_text(application, {"external_id": mapping["external_id"]})
        return {**account, "principal": "the test", "credentials": _require_text(application, mapping["credentials"])}

    def read_config(self, entry: str) -> dict[str, str]:
        return _require_text(entry, self._find(entry, "{FIELD: VALUE}"))

    def _find(self, key: str, form: str) -> t.Mapping[str, t.Any]:
        if not isinstance(found := self._values.get(key), t.Mapping):
            raise SsodError("config-not-found", f"{VARIABLE} has no values for {key}", f"add `{key}: {form}`")
        return found


def _require_text(key: str, values: t.Mapping[str, t.Any]) -> dict[str, str]:
    if others := [str(field) for field, value in values.items() if not isinstance(value, str)]:
        raise SsodError("invalid-value", f"these values of {key} in {VARIABLE} are not text, as real ones are: {', '.join(others)}", "put them in quotes")
    return dict(values)


def find_mock_values(variables: t.Mapping[str, t.Any], evaluate: t.Callable[[t.Any], t.Any]) -> MockValues | None:
    """Return the values of sso_mock_values, or None if the variable is not set.

    `evaluate` resolves the templates in a variable. Raises SsodError if the run may be a real one, or if the variable is no dictionary.
    """
    if VARIABLE not in variables or (values := evaluate(variables[VARIABLE])) is None:
        return None
    reasons = [] if os.environ.get("HOLDFAST_MOCK") == "1" else ["HOLDFAST_MOCK=1 is not in the environment of Ansible"]
    if servers := [host for group in SERVER_GROUPS for host in variables.get("groups", {}).get(group, ())]:
        reasons.append(f"the inventory has the SSO server {servers[0]}")
    if evaluate(variables.get("sso_lookup_servers")):
        reasons.append("sso_lookup_servers names an SSO server")
    if reasons:
        raise refuse_mock_values(reasons)
    if not isinstance(values, t.Mapping):
        raise SsodError("invalid-value", f"{VARIABLE} is not a dictionary", "write {APPLICATION/NAME: {FIELD: VALUE}}")
    Display().warning(f"the values of Holdfast in this run are not real: they come from {VARIABLE}")
    return MockValues(values)


def refuse_mock_values(reasons: t.Sequence[str]) -> SsodError:
    return SsodError("not-allowed", f"{VARIABLE} is only for tests, and is refused: {'; '.join(reasons)}", f"remove it, or see {GUIDE}")
