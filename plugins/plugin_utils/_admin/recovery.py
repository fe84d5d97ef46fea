# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Gives a recovered environment its state: the newest one that the admin key opens, or else a new one with a new CA."""

import dataclasses
import secrets

from ansible_collections.holdfast.sso.plugins.plugin_utils._admin import directory, old_folder, records
from ansible_collections.holdfast.sso.plugins.plugin_utils._admin.admission import protect_as_wanted, takeover_errors
from ansible_collections.holdfast.sso.plugins.plugin_utils._admin.protection import Wanted
from ansible_collections.holdfast.sso.plugins.plugin_utils._admin.session import Refused, Session, refuse
from ansible_collections.holdfast.sso.plugins.plugin_utils._admin.state import MAX_CLAIMED_NUMBER, State, choose_state, highest_number, open_state, parse_header
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.admin_key import read_key
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.environment_id import GUIDE, OWN_FOLDER
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.job import job_errors


def recover_state(session: Session, wanted: Wanted, export_file: str, recorded_name: str) -> list[str]:
    """Return warnings. `export_file` came with the data, and may be missing. `recorded_name` is the sso_environment of the data, or ""."""
    files, places = session.files, session.places
    if session.sealed:  # an interrupted recovery has stored it
        return []
    paths = filter(files.exists, (export_file, f"{places.backup_dir}/{directory.EXPORT}"))
    exports = {path: directory.parse_export(files.read(path)) for path in paths}
    copies = {path: each.get(directory.STATE, "") for path, each in exports.items()}
    session.number = max(session.number, min(highest_number(copies.values()), MAX_CLAIMED_NUMBER))
    if (key := read_key(files, places.key_file)) is None:
        is_copy = recorded_name not in ("", places.environment)
        if is_copy:
            session.draft_id = secrets.token_hex(16)  # so it gets a passphrase of its own
        return _begin_without_key(session, wanted, may_use_folder=not is_copy and not any(copies.values()))
    if (header := parse_header(copies.get(export_file, ""))) and header.environment != key.environment:
        raise Refused([f"{places.key_file} is the admin key of another environment: {OWN_FOLDER} ({GUIDE})"])
    if header and header.key_id != key.id and header.number > key.since:
        raise Refused(
            [
                f"{places.key_file} is an old admin key: somebody had replaced it before this data was saved",
                "next: get the present one. If nobody has it, move this one away, and the environment gets a new key and a new CA",
            ]
        )
    if recorded_name not in ("", places.environment):
        raise Refused(
            [
                f"the data is that of environment {recorded_name}, and sso_environment is {places.environment}. Two environments must not share a key",
                f"next: keep the name. For a copy, give it only the passphrase, in sso_backup_passphrase_file, and no {places.key_file}",
            ]
        )
    found = open_state(choose_state(copies, key), key)
    state = found or protect_as_wanted(State(), wanted, places)
    session.key, session.records = key, records.collect_records((each for export in exports.values() for each in export.items()), state.known)
    session.change(state, needs_every_server=False)
    return [] if found else [f"{places.key_file} opens no state that came with the data. So a CA of the environment will be a new one"]


def _begin_without_key(session: Session, wanted: Wanted, *, may_use_folder: bool) -> list[str]:
    """The folder of release 0.5.0 counts only if the servers had not taken it over. They may have replaced its CA since."""
    files, places = session.files, session.places
    state = State()
    if may_use_folder and old_folder.has_ca(files, places):
        state, session.is_from_old_folder = old_folder.read_authorities(files, places), True
        session.records = records.collect_records(old_folder.read_records(places), state.known)
        session.obstacles = takeover_errors(session)
    else:
        refuse(job_errors("a new admin key"))
    session.draft, session.drafts_passphrase = dataclasses.asdict(protect_as_wanted(state, wanted, places)), wanted.has_passphrase
    return [] if state.authorities else [f"there is no {places.key_file}, so the environment gets a new admin key, and a new CA unless it uses your own"]
