# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""The common parts of the lookups: access to the server, and errors that name fields but no values."""

from __future__ import annotations

import contextlib
import typing as t

from ansible.errors import AnsibleLookupError
from ansible.plugins.lookup import LookupBase
from ansible_collections.holdfast.sso.plugins.module_utils._ssod import SsodClient, SsodError
from ansible_collections.holdfast.sso.plugins.plugin_utils._yaml_checks import misspelled_name_errors

LOOKUP_SOCKET_VARIABLE = "sso_lookup_socket"


def set_lookup_options(lookup: LookupBase, variables: t.Mapping[str, t.Any] | None, given: t.Mapping[str, t.Any]) -> None:
    """Set the options of the lookup. Evaluate templates in the variable `sso_lookup_socket`, because Ansible does not do that here.

    Raises AnsibleLookupError for options that do not exist, which Ansible would ignore.
    """
    known = {LOOKUP_SOCKET_VARIABLE: lookup._templar.template(variables[LOOKUP_SOCKET_VARIABLE])} if variables and LOOKUP_SOCKET_VARIABLE in variables else {}
    lookup.set_options(var_options=known, direct=given)
    errors = misspelled_name_errors(given, lookup.get_options().keys() - {"_terms"}, "the option ")
    if errors:
        raise AnsibleLookupError("; ".join(errors))


def flatten_lookup_terms(terms: t.Iterable[t.Any]) -> list[str]:
    """The terms as text. A term can be a list, as in lookup(NAME, my_list), or a number. Raises AnsibleLookupError for others."""
    names = []
    for term in terms:
        if isinstance(term, (list, tuple)):
            names += flatten_lookup_terms(term)
        elif isinstance(term, (str, int)) and not isinstance(term, bool):
            names.append(str(term))
        else:
            raise AnsibleLookupError(f"a term must be text, and one is {'empty' if term is None else type(term).__name__}: check the variable")
    return names


@contextlib.contextmanager
def ssod_client(lookup: LookupBase) -> t.Iterator[SsodClient]:
    """Access the API through the option socket. Its refusals become errors of the lookup. Nothing is logged at any verbosity."""
    try:
        yield SsodClient(lookup.get_option("socket"))
    except SsodError as error:
        # Drop the cause, because Ansible would print the whole chain, with the same text twice.
        raise AnsibleLookupError(error.full_message()) from None


def require_field_value(values: t.Mapping[str, str], field: str, owner: str) -> str:
    """The value of a field. Raises SsodError, which names the existing fields."""
    if field in values:
        return values[field]
    fields = ", ".join(sorted(values)) or "none"
    raise SsodError("field-not-found", f"{owner} has no readable field {field}", f"name one of its fields: {fields}")
