# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this module util is **PRIVATE** to the collection. It can change at any time.

"""Reads values from the options of the modules application_config and credential_mapping.

The values are plain text, or ciphertexts from an export. Ciphertexts are passed on unchanged.
"""

from __future__ import annotations

import typing as t

from ansible_collections.holdfast.sso.plugins.module_utils._api.client import SsodError
from ansible_collections.holdfast.sso.plugins.module_utils._api.module import Fields, SsoModule

END_OF_SSH_KEY = "-----END OPENSSH PRIVATE KEY-----"


def require_text_values(option: str, values: t.Mapping[str, t.Any]) -> dict[str, str]:
    """The values as text. Only strings and whole numbers are allowed, because YAML may have changed others."""
    invalid = {name: value for name, value in values.items() if isinstance(value, bool) or not isinstance(value, (str, int))}
    conditions = sorted(f"{name} has no value" if value is None else f"{name} is {type(value).__name__}" for name, value in invalid.items())
    if conditions:
        # Quotes around a template do not help, because Ansible keeps the type of its result.
        next_step = "put them in quotes, or end their template with `| string`; leave out what has no value"
        raise SsodError("invalid-value", f"the values of {option} must be strings", next_step, conditions=conditions)
    return {name: str(value) for name, value in values.items()}


def mark_changed_fields(after: Fields, changes: t.Mapping[str, t.Sequence[str]]) -> Fields:
    """A configuration or mapping for the diff. Changed fields are marked, because their names alone would not show the change."""
    marks = {field: kind for kind in ("added", "changed") for field in changes[kind]}
    return {**after, "fields": [f"{field} ({marks[field]})" if field in marks else field for field in after["fields"]]}


def secret_values_body(module: SsoModule, option: str, unmasked: t.Collection[str] = ()) -> Fields:
    """The member of a request body with the values. Empty if neither the option nor ciphertexts are given."""
    if module.params["ciphertexts"] is not None:
        return {"ciphertexts": require_text_values("ciphertexts", module.params["ciphertexts"])}
    if module.params[option] is None:
        return {}
    values = require_text_values(option, module.pop_secret_values(option, unmasked))
    if keys := sorted(name for name, value in values.items() if value.endswith(END_OF_SSH_KEY)):
        raise SsodError("invalid-value", f"OpenSSH cannot load a key without its final newline: {', '.join(keys)}", "pass rstrip=false to the lookup file")
    return {option: values}
