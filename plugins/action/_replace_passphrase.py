# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Makes a new admin key with a new passphrase. It replaces admin.key when the servers in `_sso_state_takers` have stored its state.

If the backups have recipients or shares, only the key changes. No passphrase is in a variable, argument, result or diff.
"""

from __future__ import annotations

from ansible_collections.holdfast.sso.plugins.plugin_utils._admin.protection import PASSPHRASE, protect
from ansible_collections.holdfast.sso.plugins.plugin_utils._admin.session import edit_session, refuse
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.host_action import DecidingAction, Result
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.pki_action import PkiAction
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.job import job_errors
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.passphrase_check import generate_passphrase, read_new_passphrase
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.locations import full_path

HEADING = "the passphrase was not changed"


class ActionModule(DecidingAction, PkiAction):
    def act(self, options: Result) -> Result:
        source, wanted = full_path(self.variable("sso_new_passphrase_file")), self.wanted
        refuse(job_errors("a new admin key"), HEADING)
        refuse([f"the backups have recipients or shares, so {source} would have no effect"] if source and not wanted.has_passphrase else [], HEADING)
        passphrase = read_new_passphrase(self.files, source) if source else generate_passphrase() if wanted.has_passphrase else ""
        with edit_session(self.files) as session:
            refuse(session.missing_server_errors() if session.sealed else session.obstacles, HEADING)
            key, state = session.key, session.state
            if key is None:  # check mode has not taken the folder over
                return {"changed": True}
            is_present = bool(source) and passphrase == key.passphrase and not state.recipients
            if not is_present and passphrase in key.passphrases and PASSPHRASE not in wanted.reused:
                refuse([f"{source} has a retired passphrase: choose a new one, or add -e sso_backup_reuse_retired=passphrase"], HEADING)
            if self._task.check_mode:
                self.files.require_encryptable(session.key_file, session.key_file)
            elif not is_present:  # otherwise, this run only completes an interrupted one
                session.change(protect(state, [], {}) if passphrase else state, key.replace(passphrase))
            self.name_takers(session)
        return {"changed": not is_present}
