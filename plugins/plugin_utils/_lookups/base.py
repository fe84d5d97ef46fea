# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""The common parts of the lookups: access to the server, and errors that name fields but no values."""

from __future__ import annotations

import collections
import contextlib
import functools
import json
import multiprocessing
import os
import ssl
import typing as t

import yaml
from ansible import constants as C
from ansible.errors import AnsibleLookupError
from ansible.module_utils.common.yaml import yaml_load
from ansible.plugins.lookup import LookupBase
from ansible.utils.display import Display
from ansible_collections.holdfast.sso.plugins.module_utils._api.client import DEFAULT_SSOD_SOCKET, SsodClient, SsodError
from ansible_collections.holdfast.sso.plugins.module_utils._api.masking import hide_in_output, list_texts
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.files import ControlNodeFiles
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.vault import AnsibleVault
from ansible_collections.holdfast.sso.plugins.plugin_utils._lookups.certificate import (
    CertificateFiles,
    find_certificate_files,
    load_tls_context,
)
from ansible_collections.holdfast.sso.plugins.plugin_utils._lookups.client import RemoteReader
from ansible_collections.holdfast.sso.plugins.plugin_utils._lookups.servers import Endpoint, list_endpoints

# Each import costs time in each task and host, and most lookups need none of these.
lazy from ansible.parsing.dataloader import DataLoader
lazy from ansible_collections.holdfast.sso.plugins.plugin_utils._checks.yaml_values import misspelled_name_errors
lazy from ansible_collections.holdfast.sso.plugins.plugin_utils._lookups.mock import MockValues, find_mock_values, refuse_mock_values
lazy from ansible_collections.holdfast.sso.plugins.plugin_utils._lookups.mock_probe import find_real_host

LOOKUP_VARIABLES = ("sso_lookup_socket", "sso_lookup_certificate", "sso_lookup_key", "sso_lookup_ca", "sso_lookup_servers")

# As in dev/files.py of ssod.
DEVELOPMENT_MARK_FILE = "holdfast-dev"

# To decrypt a key takes longer than a request.
_tls_contexts: dict[CertificateFiles, ssl.SSLContext] = {}


def set_lookup_options(lookup: LookupBase, variables: t.Mapping[str, t.Any], given: t.Mapping[str, t.Any]) -> None:
    """Set the options of the lookup. Evaluate templates in their variables, because Ansible does not do that here.

    Raises AnsibleLookupError for options that do not exist, which Ansible would ignore.
    """
    known = {name: lookup._templar.template(variables[name]) for name in LOOKUP_VARIABLES if name in variables}
    if given.get("socket"):  # it says more than a variable of the inventory
        known.pop("sso_lookup_certificate", None)
    lookup.set_options(var_options=known, direct=given)
    options = lookup.get_options().keys() - {"_terms"}
    if given.keys() - options:
        raise AnsibleLookupError("; ".join(misspelled_name_errors(given, options, "the option ")))


def list_names(terms: t.Iterable[t.Any], field: str | None) -> list[str]:
    """The names to look up. Raises AnsibleLookupError for a `field` without any, because a task would use `[]` as the value."""
    names = _flatten_lookup_terms(terms)
    if field is not None and not names:
        raise AnsibleLookupError(f"the lookup has field={field}, but no name to look up: add the name, or check that its variable is not an empty list")
    return names


def _flatten_lookup_terms(terms: t.Iterable[t.Any]) -> list[str]:
    """The terms as text. A term can be a list, as in lookup(NAME, my_list), or a number. Raises AnsibleLookupError for others."""
    names = []
    for term in terms:
        if isinstance(term, (list, tuple)):
            names += _flatten_lookup_terms(term)
        elif isinstance(term, (str, int)) and not isinstance(term, bool):
            names.append(str(term))
        else:
            raise AnsibleLookupError(f"a term must be text, and one is {'empty' if term is None else type(term).__name__}: check the variable")
    return names


@contextlib.contextmanager
def ssod_client(lookup: LookupBase, variables: t.Mapping[str, t.Any]) -> t.Iterator[SsodClient | MockValues]:
    """Access the API as the options say. Its refusals become errors of the lookup. Nothing is logged at any verbosity."""

    def variable(name: str) -> t.Any:
        return lookup._templar.template(variables[name]) if name in variables else None

    try:
        if "sso_mock_values" in variables and (mock := _find_mock_values(lookup, variables)):
            yield mock
        elif certificate := lookup.get_option("certificate"):
            endpoints = find_endpoints(lookup.get_option("servers") or (), variables)  # first, because the inventory says where the certificate is
            paths = find_certificate_files(certificate, lookup.get_option("key"), lookup.get_option("ca"), environment_variables(variables, variable))
            yield remote_reader(paths, endpoints, lookup._loader)
        else:
            yield _socket_client(lookup.get_option("socket"), variables)
    except SsodError as error:
        # Drop the cause, because Ansible would print the whole chain, with the same text twice.
        raise AnsibleLookupError(error.full_message()) from None


def _find_mock_values(lookup: LookupBase, variables: t.Mapping[str, t.Any]) -> MockValues | None:
    mock = find_mock_values(variables, lookup._templar.template)
    if mock and lookup.get_option("servers"):
        raise refuse_mock_values(["the option servers names an SSO server"])
    if mock and (reason := find_real_host(variables, lookup._templar)):
        raise refuse_mock_values([reason])
    return mock


def environment_variables(variables: t.Mapping[str, t.Any], fallback: t.Callable[[str], t.Any]) -> t.Callable[[str], t.Any]:
    """The variables as issue_certificate.yml has seen them: those of the first SSO server. Other hosts may be in another inventory."""
    servers = variables.get("groups", {}).get("sso_servers")
    of_server: t.Callable[[], t.Mapping[str, t.Any]] = functools.cache(lambda: _find_hostvars(variables)[servers[0]] if servers else {})
    return lambda name: of_server().get(name) or fallback(name)


def find_endpoints(servers: t.Sequence[str], variables: t.Mapping[str, t.Any]) -> list[Endpoint]:
    return list_endpoints([each.strip() for each in servers], variables.get("groups", {}), _find_hostvars(variables))


def remote_reader(paths: CertificateFiles, endpoints: t.Sequence[Endpoint], loader: DataLoader) -> RemoteReader:
    if paths not in _tls_contexts:
        _tls_contexts[paths] = load_tls_context(paths, ControlNodeFiles(AnsibleVault(loader)))
    return RemoteReader(_tls_contexts[paths], endpoints, C.DEFAULT_LOCAL_TMP)


def _find_hostvars(variables: t.Mapping[str, t.Any]) -> t.Mapping[str, t.Any]:
    """Ansible evaluates `hostvars[HOST].password` without `hostvars`, and only a private API leads to them from there.

    Outside of a task, that fails too. The servers then have no variables, and are reached by their names.
    """
    if "hostvars" in variables:
        return variables["hostvars"]
    of_task = getattr(multiprocessing.current_process(), "_task_vars", {})
    return of_task["hostvars"] if "hostvars" in of_task else collections.defaultdict(dict)


def _socket_client(path: str, variables: t.Mapping[str, t.Any]) -> SsodClient:
    if os.path.isfile(os.path.join(os.path.dirname(path), DEVELOPMENT_MARK_FILE)):
        if variables.get("groups", {}).get("sso_servers"):
            next_step = "unset SSOD_SOCKET, or use an inventory without the group sso_servers"
            raise SsodError("not-allowed", f"{path} is the socket of `ssod --dev`, and the inventory has real SSO servers", next_step)
        Display().warning("the values of Holdfast in this run are not real: they come from `ssod --dev`")
    if path == DEFAULT_SSOD_SOCKET and not os.path.exists(os.path.dirname(path)):
        raise SsodError(
            "ssod-unreachable",
            f"lookups run on this control node, which has no certificate for the SSO servers, and there is no socket {path}",
            "run `ansible-playbook holdfast.sso.issue_certificate -i INVENTORY -e sso_program=ansible.example.com` once, and set the variable"
            " `sso_lookup_certificate: ansible.example.com` (docs/guide/lookups.md)",
        )
    return SsodClient(path)


def warn_if_cached(response: t.Mapping[str, t.Any]) -> None:
    if response.get("cached_at"):
        Display().warning(f"the SSO database cannot be reached, or has lost changes, so lookups get the values that a server had at {response['cached_at']}")


def hide_values(values: t.Iterable[str]) -> None:
    """Hide each value in the output. If it is a stored list or dictionary, also hide what `from_json` or `from_yaml` takes out of it."""
    hide_in_output(text for value in values for text in (value, *_list_encoded_texts(value)))


def _list_encoded_texts(value: str) -> list[str]:
    with contextlib.suppress(ValueError, RecursionError):
        return list_texts(json.loads(value))
    if value.endswith("\n"):  # as the YAML of import_variables.yml does
        # Most of these values are other files. For a tag that does not fit its value, PyYAML raises Python's own errors.
        with contextlib.suppress(yaml.YAMLError, ValueError, LookupError, AttributeError, RecursionError):
            return list_texts(yaml_load(value))
    return []


def require_field_value(values: t.Mapping[str, str], field: str, owner: str) -> str:
    """The value of a field. Raises SsodError, which names the existing fields."""
    if field in values:
        return values[field]
    fields = ", ".join(sorted(values)) or "none"
    raise SsodError("field-not-found", f"{owner} has no readable field {field}", f"name one of its fields: {fields}")
