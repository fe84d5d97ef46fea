"""Brings back configurations and mappings: plans, audits, and writes. It shows no value."""

from collections.abc import Sequence
from typing import NamedTuple

from ssod.access.authorizer import Permit
from ssod.applications.encryption import EncryptionService
from ssod.core.crypto.keyring import Keyring
from ssod.core.history import ENTRY_NOUNS, EntryKind
from ssod.core.restore import Step, Target
from ssod.db.records import Application
from ssod.errors import VersionConflict
from ssod.history.restore_repository import RestoreRepository
from ssod.node.context import ServiceBase, ServiceContext


class RestoredEntry(NamedTuple):
    """`version` is the one that the entry has afterwards, or that was deleted."""

    kind: EntryKind
    step: Step
    version: int


class Restorer(ServiceBase):
    def __init__(self, context: ServiceContext, repository: RestoreRepository, encryption: EncryptionService) -> None:
        super().__init__(context)
        self._repository = repository
        self._encryption = encryption

    async def restore(
        self,
        permit: Permit,
        application: Application,
        kind: EntryKind,
        targets: Sequence[Target],
        time: int | None,
        *,
        dry_run: bool,
    ) -> list[RestoredEntry]:
        """Restore the first targets, as many as fit into one transaction. Raises VersionConflict if one changes meanwhile."""
        subject = f"{application.name}/{targets[0].name}" if len(targets) == 1 else application.name
        # The names of the changed fields show whether a guessed value is right.
        permit.audit("compare old versions", subject, self._node.keyring_for_decryption().current.id.hex())
        accepts_earlier = self._authorizer.has_right(permit.caller, "change application", None)
        plan = await self._executor(
            self._repository.plan, application, kind, targets, time, accepts_earlier=accepts_earlier, dry_run=dry_run
        )
        changes = [step for step in plan.steps if step.is_change]

        async def write(keyring: Keyring) -> dict[str, int]:
            for step in changes:
                verb = "roll back" if step.action == "rollback" else step.action
                permit.audit(f"{verb} {ENTRY_NOUNS[kind]}", f"{application.name}/{step.name}", keyring.current.id.hex())
            return await self._executor(
                self._repository.apply, application, kind, plan, keyring, self._node.utc_now(), self._author(permit)
            )

        try:
            versions = await self._encryption.write_with_current_keyring(write) if changes and not dry_run else {}
        except VersionConflict:
            await self._policy.reload([application.name])  # the notification of its change may still be on its way
            raise
        for step in changes:
            if step.name in versions and step.action != "delete":
                permit.audit_new_version(f"{application.name}/{step.name}", versions[step.name], step.fields)
        return [RestoredEntry(kind, step, versions.get(step.name, step.current)) for step in plan.steps]
