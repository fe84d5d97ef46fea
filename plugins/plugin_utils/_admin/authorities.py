# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Makes the environment's first state, and the changes of its CA."""

import dataclasses
import datetime
import secrets

from ansible_collections.holdfast.sso.plugins.plugin_utils._admin import old_folder, records
from ansible_collections.holdfast.sso.plugins.plugin_utils._admin.session import Session, refuse
from ansible_collections.holdfast.sso.plugins.plugin_utils._admin.state import Authority, State
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.admin_key import AdminKey
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.passphrase_check import generate_passphrase, read_new_passphrase
from ansible_collections.holdfast.sso.plugins.plugin_utils._pki import ca


@dataclasses.dataclass(frozen=True)
class Settings:
    """`days` is sso_ca_days."""

    environment: str
    uses_ca: bool
    days: int
    replaces_expired: bool = False


def utc_now() -> datetime.datetime:
    return datetime.datetime.now(datetime.UTC)


def make_authority(settings: Settings) -> Authority:
    key = ca.generate_private_key_pem()
    return Authority(ca.create_ca_certificate(key, settings.environment, settings.days, utc_now()).decode(), key.decode())


def needs_change(session: Session, settings: Settings) -> bool:
    """Whether `complete_state` has work. Until the folder of 0.5.0 can be taken over, runs use it as it is."""
    is_due = not session.sealed and not (session.obstacles and session.is_from_old_folder)
    return session.is_locked and (is_due or _lacks_ca(session.state, settings))


def complete_state(session: Session, settings: Settings) -> None:
    """Make the first state and its key, and a CA if there is no usable one. Raises Refused."""
    if not needs_change(session, settings):
        return
    refuse([] if session.sealed else session.obstacles)
    state = session.state
    if _lacks_ca(state, settings):
        new = make_authority(settings)
        expired = [state.issuer.pem] if state.authorities else []
        authorities = [new if each.pem in expired else each for each in state.authorities] or [new]
        state = dataclasses.replace(state, authorities=authorities, former=[*state.former, *expired])
    if session.sealed:
        change_authorities(session, state)
    else:  # `obstacles` would name the servers that must answer
        session.change(state, _make_first_key(session), needs_every_server=False)
        session.records |= records.sign_missing_crls(state, session.records, utc_now())


def change_authorities(session: Session, state: State) -> None:
    session.change(state)
    session.records |= records.sign_missing_crls(state, session.records, utc_now())


def take_step(state: State, to: str, settings: Settings) -> State:
    """Return the state in this step of the CA's replacement. The step `undone` cancels the replacement."""
    if to == "undone":
        return _keep_only(state, list(state.authorities[:-1]))
    return dataclasses.replace(state, step=to, authorities=state.authorities if state.step else [*state.authorities, make_authority(settings)])


def end_replacement(state: State) -> State:
    return _keep_only(state, [state.issuer])


def _keep_only(state: State, kept: list[Authority]) -> State:
    return dataclasses.replace(state, authorities=kept, step="", former=[*state.former, *(each.pem for each in state.authorities if each not in kept)])


def _lacks_ca(state: State, settings: Settings) -> bool:
    """Never replace a valid CA here, because every host depends on it."""
    return settings.uses_ca and (not state.authorities or (settings.replaces_expired and ca.is_ca_expired(state.issuer.pem.encode(), utc_now())))


def _make_first_key(session: Session) -> AdminKey:
    """A passphrase file supplies the first passphrase, unless the key of an existing state is lost."""
    files, places = session.files, session.places
    passphrase, earlier = old_folder.read_passphrases(files, places) if session.is_from_old_folder else ("", ())
    if not session.drafts_passphrase:
        passphrase, earlier = "", tuple(filter(None, (passphrase, *earlier)))
    elif not passphrase:
        is_supplied = not session.draft_id and files.exists(places.passphrase_file)
        passphrase = read_new_passphrase(files, places.passphrase_file) if is_supplied else generate_passphrase()
    return AdminKey(session.draft_id or secrets.token_hex(16), passphrase=passphrase, earlier=earlier)
