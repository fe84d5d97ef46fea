# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Changes the environment's CA on the control node.

Options:
  act  `make` makes the CA if there is none. `revoke` lists the `_sso_revoked_certificates` for PostgreSQL. `step` moves the replacement of
       the CA to the step `sso_ca_to` if that is due, and sets `_sso_ca_applies`. `end` ends a replacement whose last step is taken.
"""

from __future__ import annotations

import datetime

from ansible_collections.holdfast.sso.plugins.module_utils._pki.certificates import certificate_expiry, load_certificates
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.host_action import DecidingAction, Result
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.pki_action import PkiAction
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.play import refuse_without_lockstep, show_report
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.ca_folder import NEXT, PRESENT, utc_now
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.ca_history import list_serials
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.ownership import certificate_fingerprint
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.inventory import inventory_group_errors
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.locations import full_path
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.refusal import refusal
from ansible_collections.holdfast.sso.plugins.plugin_utils._pki.ca import Revocation
from ansible_collections.holdfast.sso.plugins.plugin_utils._pki.rollover import CaRolloverStep, ca_step_errors, ca_step_is_due


class ActionModule(DecidingAction, PkiAction):
    SPEC = {"act": {"type": "str", "choices": ["make", "revoke", "step", "end"], "required": True}}

    def act(self, options: Result) -> Result:
        return {"make": self._make, "revoke": self._revoke, "step": self._step, "end": self._end}[options["act"]]()

    def _make(self) -> Result:
        return {"changed": self.make_ca(self.folder.issuer)}

    def _revoke(self) -> Result:
        """Also lists all other certificates that were issued for the same keys, and those that only the hosts' list has."""
        if not self.uses_ca or self.first_play.get("newer_cas") is not None:
            return {}
        revoked = [
            Revocation(serial, datetime.datetime.fromisoformat(each["revoked_at"]).astimezone(datetime.UTC))
            for each in self.variable("_sso_revoked_certificates")
            for serial in sorted({int(each["serial"], 16), *self.folder.list_serials(each.get("key", ""))})
        ]
        revoked += [Revocation(serial, utc_now()) for serial in sorted(list_serials(self.first_play.get("newer_crl", "").encode()))]
        changes = [self.folder.revoke(name, revoked) for name in self.folder.trusted]
        return {"changed": any(changes)}

    def _step(self) -> Result:
        if refused := refuse_without_lockstep(self, self.variables):
            return refused
        to, step, is_forced = self.variable("sso_ca_to"), self.folder.step, self.variable("sso_ca_rotate") == "now"
        renew = self.uses_ca and not step and (is_forced or self._count_days_left() < int(self.variable("sso_ca_renew_days")))
        is_due = self.uses_ca and ca_step_is_due(to, step, undo=self.is_true("sso_ca_undo"), drop=self.is_true("sso_ca_drop"), renew=renew)
        if (is_due or not self.uses_ca) and (errors := self._list_step_errors(to)):
            return refusal(errors, f'the step "{to}" was refused; the replacement of the CA stays in the step "{step or "none"}"')
        if to == "trust" and step and is_forced:
            self._display.warning(
                f"this run makes no new CA: it continues the replacement by {self.folder.path(NEXT)}.pem. If somebody whom you do not trust has"
                " its key, run undo_rotate_ca.yml, and then this again"
            )
        if is_due and not step:
            self.make_ca(NEXT)
            if self.folder.has(f"{PRESENT}.crl"):
                self.folder.revoke(NEXT, [])
        if is_due:
            self.folder.record_step(to)
        # The hosts take a step again, because the last run may have been interrupted.
        self.register_host_variables({"_sso_ca_applies": self.folder.step == ("" if to == "undone" else to)})
        return {"changed": is_due}

    def _list_step_errors(self, to: str) -> list[str]:
        certificate: Result = {}
        if self.uses_ca:
            certificate["authorities"] = [certificate_fingerprint(each) for each in load_certificates(self.folder.read_trusted().encode())]
        if self.uses_ca and to in ("drop", "undone"):
            certificate["issuer"] = certificate_fingerprint(self.folder.read_certificate(self.folder.issuer))
        step = CaRolloverStep(
            to=to,
            groups=self.variables["groups"],
            looks=self.read_infos(self.variables["ansible_play_hosts_all"]),
            certificate=certificate,
            source=self.variable("sso_certificate_source"),
            engine=self.variable("sso_database_engine", ""),
            database_trusts=self.is_true("sso_ca_database_trusts"),
            programs_trust=self.is_true("sso_ca_programs_trust"),
            pki_dir=self.folder.directory,
            program_dir=full_path(self.variable("sso_program_dir")),
        )
        return [*ca_step_errors(step), *inventory_group_errors(step.groups, self.variables.get("ansible_inventory_sources") or ())]

    def _end(self) -> Result:
        is_changed = self.folder.step in ("", "drop") and self.folder.end_replacement()
        if self.folder.step and not self._task.check_mode:
            text = (
                "every server uses a certificate of the new CA, and both CAs are trusted. Give the programs that connect over TLS certificates of"
                f" the new CA ({self.folder.path(NEXT)}.pem), and let them trust it. Then run this with -e sso_ca_drop=true to stop trusting the"
                " old CA. To go back instead, run undo_rotate_ca.yml"
            )
        else:
            text = f"the environment has one CA: no replacement is under way. It is still valid for {self._count_days_left()} days"
        return show_report(self, text) | {"changed": is_changed}

    def _count_days_left(self) -> int:
        return (certificate_expiry(self.folder.read_certificate(PRESENT)) - utc_now()).days
