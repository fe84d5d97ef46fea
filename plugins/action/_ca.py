# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Changes the environment's CA. The servers in `_sso_state_takers` must then store the change.

Options:
  act  `make` makes the first state, and a CA if there is none. `revoke` lists the `_sso_revoked_certificates` for PostgreSQL. `step` moves
       the replacement of the CA to the step `sso_ca_to` if that is due, and sets `_sso_ca_applies`. `end` ends a replacement whose last step
       is taken, and `report` shows the progress.
"""

from __future__ import annotations

import dataclasses
import datetime

from ansible_collections.holdfast.sso.plugins.module_utils._pki.certificates import certificate_expiry, first_dns_name
from ansible_collections.holdfast.sso.plugins.plugin_utils._admin import authorities, records
from ansible_collections.holdfast.sso.plugins.plugin_utils._admin.ownership import certificate_fingerprint
from ansible_collections.holdfast.sso.plugins.plugin_utils._admin.session import Session, edit_session, read_session, refuse
from ansible_collections.holdfast.sso.plugins.plugin_utils._admin.state import State
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.host_action import DecidingAction, Result
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.pki_action import PkiAction
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.play import refuse_without_lockstep, show_report
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.inventory import inventory_group_errors
from ansible_collections.holdfast.sso.plugins.plugin_utils._pki.ca import Revocation
from ansible_collections.holdfast.sso.plugins.plugin_utils._pki.rollover import CaRolloverStep, ca_step_errors, ca_step_is_due


class ActionModule(DecidingAction, PkiAction):
    SPEC = {"act": {"type": "str", "choices": ["make", "revoke", "step", "end", "report"], "required": True}}

    def act(self, options: Result) -> Result:
        self._variables: Result = {}
        refuse([] if read_session(self.files).has_key else ["this run has not read the environment's state: run control_node.yml first, in the same command"])
        is_made = options["act"] == "make" and self.complete_state()
        with edit_session(self.files) as session:
            work = {"revoke": self._revoke, "step": self._step, "end": self._end, "report": self._report}.get(options["act"])
            result = work(session) if work else {"changed": is_made}
            has_takers = self.name_takers(session, **self._variables)
        return result | ({"changed": True} if has_takers and self._task.check_mode else {})

    def _revoke(self, session: Session) -> Result:
        """Also lists all other certificates that were issued for the same keys."""
        if not self.uses_ca:
            return {}
        revoked = [
            Revocation(serial, datetime.datetime.fromisoformat(each["revoked_at"]).astimezone(datetime.UTC))
            for each in self.variable("_sso_revoked_certificates")
            for serial in sorted({int(each["serial"], 16), *records.list_serials(session.records, each.get("key", ""))})
        ]
        state = session.state
        for authority in state.trusted:
            records.load_authority(authority)  # without its key, PostgreSQL would go on accepting these certificates
        session.records |= (new := records.sign_missing_crls(state, session.records, authorities.utc_now(), revoked))
        return {"changed": bool(new)}

    def _step(self, session: Session) -> Result:
        if refused := refuse_without_lockstep(self, self.variables):
            return refused
        state, to, is_forced = session.state, self.variable("sso_ca_to"), self.variable("sso_ca_rotate") == "now"
        has_ca = self.uses_ca and bool(state.authorities)
        renew = has_ca and not state.step and (is_forced or _count_days_left(state) < int(self.variable("sso_ca_renew_days")))
        is_due = has_ca and ca_step_is_due(to, state.step, undo=self.is_true("sso_ca_undo"), drop=self.is_true("sso_ca_drop"), renew=renew)
        if is_due or not self.uses_ca:
            errors = self._list_step_errors(session, to) or (session.missing_server_errors() if session.sealed else session.obstacles)
            refuse(errors, f'the step "{to}" was refused; the replacement of the CA stays in the step "{state.step or "none"}"')
        if to == "trust" and state.step and is_forced:
            self._display.warning(
                f"this run makes no new CA: it continues the replacement by {session.places.pki_dir}/ca-new.pem. If somebody whom you do not"
                " trust has its key, run undo_rotate_ca.yml, and then this again"
            )
        if is_due and not self._task.check_mode:
            authorities.complete_state(session, dataclasses.replace(self.settings, replaces_expired=False))
            authorities.change_authorities(session, state := authorities.take_step(state, to, self.settings))
        # The hosts take a step again, because the last run may have been interrupted.
        self._variables["_sso_ca_applies"] = state.step == ("" if to == "undone" else to)
        return {"changed": is_due}

    def _list_step_errors(self, session: Session, to: str) -> list[str]:
        state, certificate = session.state, dict[str, object]()
        if self.uses_ca:
            certificate["authorities"] = [certificate_fingerprint(each.certificate) for each in state.trusted]
        if self.uses_ca and to in ("drop", "undone"):
            certificate["issuer"] = certificate_fingerprint(state.issuer.certificate)
        step = CaRolloverStep(
            to=to,
            groups=self.variables["groups"],
            looks=self.read_infos(self.variables["ansible_play_hosts_all"]),
            certificate=certificate,
            source=self.variable("sso_certificate_source"),
            engine=self.variable("sso_database_engine", ""),
            database_trusts=self.is_true("sso_ca_database_trusts"),
            programs_trust=self.is_true("sso_ca_programs_trust"),
            pki_dir=session.places.pki_dir,
            programs=sorted(set(map(first_dns_name, records.list_valid_programs(state, session.records, authorities.utc_now())))),
        )
        return [*ca_step_errors(step), *inventory_group_errors(step.groups, self.variables.get("ansible_inventory_sources") or ())]

    def _end(self, session: Session) -> Result:
        if (is_due := session.state.step == "drop") and not self._task.check_mode:
            authorities.complete_state(session, self.settings)
            authorities.change_authorities(session, authorities.end_replacement(session.state))
        return {"changed": is_due}

    def _report(self, session: Session) -> Result:
        if session.state.step and not self._task.check_mode:
            text = (
                "every server uses a certificate of the new CA, and both CAs are trusted. Give the programs that connect over TLS certificates of"
                f" the new CA ({session.places.pki_dir}/ca-new.pem), and let them trust it. Then run this with -e sso_ca_drop=true to stop"
                " trusting the old CA. To go back instead, run undo_rotate_ca.yml"
            )
        else:
            text = f"the environment has one CA: no replacement is under way. It is still valid for {_count_days_left(session.state)} days"
        return show_report(self, text)


def _count_days_left(state: State) -> int:
    return (certificate_expiry(state.authorities[0].certificate) - authorities.utc_now()).days
