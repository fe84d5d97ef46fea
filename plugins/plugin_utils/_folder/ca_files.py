# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Makes the files of a CA on the control node."""

import datetime
import os
import pathlib
import typing as t

from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.ca_history import record_change
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.files import ControlNodeFiles
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.job import require_lasting
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.runner import LastingFile
from ansible_collections.holdfast.sso.plugins.plugin_utils._pki import ca


def utc_now() -> datetime.datetime:
    return datetime.datetime.now(datetime.UTC)


def make_ca(files: ControlNodeFiles, stem: str, environment: str, days: int, *, replace_expired: bool, check_mode: bool) -> dict[str, t.Any]:
    """Make a CA, and return the result of the action. Never change the files of a valid CA, because every host depends on that CA."""
    certificate, key, crl, directory = f"{stem}.pem", f"{stem}.key", f"{stem}.crl", os.path.dirname(stem)
    if os.path.exists(certificate) and not (replace_expired and ca.is_ca_expired(files.read(certificate), utc_now())):
        return {}
    is_replaced, like = os.path.exists(certificate), f"{directory}/ca.key"
    needs_key = is_replaced or not os.path.exists(key)
    require_lasting(LastingFile("the key of the CA", directory, is_secret=needs_key), files.has_password)
    if needs_key:
        files.require_encryptable(key, like)  # before the old certificate is moved away
    result = {"changed": True, "certificate": certificate, "key": key}
    if check_mode:
        return result
    if is_replaced:
        _archive_ca_certificate(files, certificate, f"{directory}/former.pem")
    if needs_key:
        files.write_secret(key, ca.generate_private_key_pem(), like)
    new_certificate = ca.create_ca_certificate(files.read(key), environment, days, utc_now())
    if os.path.exists(crl):  # if PostgreSQL has a list for one CA, it needs a list for every CA
        authority = ca.load_ca(new_certificate, files.read(key))
        files.write_public(crl, ca.update_crl(authority, None, inherited_revocations(files, stem), utc_now()) or b"")
    files.write_public(certificate, new_certificate)
    if is_replaced:
        record_change(files, directory, utc_now())
    # Print this at once, because people must read it even if the run is interrupted later.
    message = (
        f"A CA WAS MADE in {directory}. Keep a copy of it and of the whole folder sso_control_dir,"
        " and share them with everybody who runs these playbooks (docs/operations/control-node.md)"
    )
    return {**result, "msg": message, "_ansible_verbose_always": True}


def inherited_revocations(files: ControlNodeFiles, stem: str) -> list[ca.Revocation]:
    """The next CA lists what the present one has revoked, so that it issues no certificate for these keys either."""
    path = str(pathlib.Path(stem).with_name("ca.crl"))
    return [ca.Revocation(serial, utc_now()) for serial in sorted(ca.revoked_serials(files.read(path)))] if os.path.exists(path) else []


def _archive_ca_certificate(files: ControlNodeFiles, certificate: str, former: str) -> None:
    """Move the certificate of a CA to the file of former CAs, which is used to recognize hosts."""
    files.write_public(former, (files.read(former) if os.path.exists(former) else b"") + files.read(certificate))
    os.unlink(certificate)
