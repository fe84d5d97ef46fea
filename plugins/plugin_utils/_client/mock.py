# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Makes the files of deliveries from sso_mock_values, with the code of ssoctl that fills the real ones."""

import base64
import pathlib
import sys
import types
import typing as t

from ansible_collections.holdfast.sso.plugins.module_utils._api.client import SsodError
from ansible_collections.holdfast.sso.plugins.module_utils._deliveries.request import CREDENTIALS_DIRECTORY, UNITS_DIRECTORY
from ansible_collections.holdfast.sso.plugins.plugin_utils._client.deliveries import Delivery
from ansible_collections.holdfast.sso.plugins.plugin_utils._client.plan import SECTIONS, credential_path, document_entry
from ansible_collections.holdfast.sso.plugins.plugin_utils._lookups.mock import VARIABLE, MockValues

DAEMON_SOURCE = pathlib.Path(__file__).resolve().parents[3] / "daemon/src"


class MockFiles(t.NamedTuple):
    """The files with test values for the module _mock_deliveries, and the errors from making them."""

    files: list[dict[str, t.Any]]
    errors: list[str]


def import_templates() -> types.ModuleType:
    """Return the module of ssoctl that fills templates. The collection has its source, and it needs only Python's own library."""
    sys.path.insert(0, str(DAEMON_SOURCE))
    try:
        from ssod.deliveries import template
    finally:
        del sys.path[0]
    return template


def make_mock_files(deliveries: t.Iterable[Delivery], texts: t.Mapping[str, str], mock: MockValues) -> MockFiles:
    """Fill each delivery's template with the test values, and add a drop-in for each credential. `texts` are the rendered templates, by `dest`."""
    templates = import_templates()
    made = MockFiles([], [])
    for delivery in deliveries:
        entry = document_entry(delivery, texts.get(delivery["dest"], ""), CREDENTIALS_DIRECTORY)
        try:
            template = templates.parse_template("".join(entry.pop("template")), delivery["dest"])
            values = {config: mock.read_config(str(config)) for config in template.configs}
            if missing := next((each for each in template.placeholders if each.field not in values[each.config]), None):
                raise templates.DeliveryError(f"{VARIABLE} has no {missing.field} in {missing.config}. Next: check the name, or add it")
            made.files.append(_with_content(entry, template.render(values)))
        except (templates.DeliveryError, SsodError) as error:
            made.errors.append(f"{delivery['name']}: {error.full_message() if isinstance(error, SsodError) else error}")
            continue
        if section := SECTIONS.get(delivery["unit"].rpartition(".")[2]):
            # A container may have no key for systemd-creds, and a test value needs none.
            dropin = f"# Ansible managed\n[{section}]\nLoadCredential={delivery['credential']}:{entry['dest']}\n"
            made.files.append(_with_content(entry | {"dest": list_credential_files(delivery["name"])[0], "mode": "0644"}, dropin.encode()))
    return made


def _with_content(entry: t.Mapping[str, t.Any], content: bytes) -> dict[str, t.Any]:
    return {**entry, "content": base64.b64encode(content).decode()}


def list_credential_files(name: str) -> list[str]:
    """The drop-in and the file of the delivery with this name. The first real delivery to the host removes both."""
    unit, _colon, credential = name.rpartition(":")
    paths = [f"{UNITS_DIRECTORY}/{unit}.d/holdfast-credentials-mock-{credential}.conf", credential_path(CREDENTIALS_DIRECTORY, unit, credential)]
    return [] if name.startswith("/") else paths
