"""Brings back a whole application as it was at a time: first its definition and its grants, then its entries, page by page.

It gives no right back that was taken away. A deleted application gets the rights that it had at its deletion.

Each page is a request and a transaction. An interrupted rollback can be run again, and then changes only the rest.
"""

from collections import Counter
from collections.abc import Sequence
from contextlib import suppress
from functools import partial
from typing import NamedTuple

from ssod.access.authorizer import Permit
from ssod.applications.service import ApplicationService
from ssod.applications.withheld_rights import limit_rights, without_rights
from ssod.common.ports import Call
from ssod.common.replanner import Replanner
from ssod.core.durations import format_precise_timestamp
from ssod.core.history import ENTRY_NOUNS, ChangeRecord, EntryKind
from ssod.core.restore import (
    GAP_IN_HISTORY,
    LOST_IN_RESTORE,
    STAYS_DISABLED,
    find_repaired_version,
    target_at_time,
    target_of_undelete,
    withhold_deleted_mapping,
)
from ssod.core.rights import Withdrawal
from ssod.core.withdrawal_keys import RemovedField, to_key
from ssod.db.clock import from_microseconds
from ssod.db.entries import entries_per_transaction
from ssod.db.records import Application, UnitCredential
from ssod.errors import (
    ApplicationNotFound,
    InvalidValue,
    RollbackRefused,
    UnitCredentialNotFound,
    UnitCredentialTaken,
)
from ssod.history.grant_plan import GrantFacts, GrantPlan, plan_grants
from ssod.history.restore_repository import RestoreRepository
from ssod.history.restorer import RestoredEntry, Restorer
from ssod.node.context import ServiceBase, ServiceContext
from ssod.schemas.applications import ApplicationType
from ssod.unit_credentials.repository import UnitCredentialRepository

MAX_LISTED_GAPS = 100


class RollbackPage(NamedTuple):
    changes: list[str]
    problems: list[str]
    entries: list[RestoredEntry]
    next: str | None


class _Goal(NamedTuple):
    """`definition` is None if the present one is right. `grants` are those that changes of the definition have deleted.
    With `is_lost`, nobody knows the definition of that time, so the present one stays. `withheld` describes the rights of that
    time that `definition` lacks.
    """

    time: int
    definition: Application | None
    grants: list[UnitCredential]
    is_undelete: bool
    is_lost: bool = False
    withheld: Sequence[str] = ()


class ApplicationRollback(ServiceBase):
    def __init__(
        self,
        context: ServiceContext,
        repository: RestoreRepository,
        restorer: Restorer,
        applications: ApplicationService,
        grants: UnitCredentialRepository,
    ) -> None:
        super().__init__(context)
        self._repository = repository
        self._restorer = restorer
        self._applications = applications
        self._grants = grants
        self._replanner = Replanner()

    async def run_page(self, call: Call, name: str, time: int | None, after: str | None, *, dry_run: bool) -> RollbackPage:
        """Roll back to this time. Without one, undelete the application. `after` is the `next` of the page before."""
        return await self._replanner.run(partial(self._run_page, call, name, time, after, dry_run=dry_run))

    async def _run_page(self, call: Call, name: str, time: int | None, after: str | None, *, dry_run: bool) -> RollbackPage:
        stored = await self._applications.find(name)
        # Only environment-wide roles may touch a deleted application, or another one with the same name.
        is_own = stored is not None and not stored.deleting and time is not None and time >= stored.created_at
        is_own = is_own and (await self._executor(self._repository.read_periods, name)).include(time or 0)
        right = "change configuration" if is_own else "change application"
        permit = self._authorizer.authorize(call, right, stored, audit="later", may_be_held=True)
        self._node.rights.require_not_held(name)
        self._node.keyring_for_decryption()  # without it, every version looks unreadable
        if time is not None and (gap := await self._executor(self._repository.find_gap, name, time)):
            before, after_gap = (format_precise_timestamp(from_microseconds(each)) for each in gap)
            raise RollbackRefused(
                f"a restore of the database has lost changes of application {name}, so nobody knows its state at that time",
                next_step=f"choose {before} or earlier, or {after_gap} or later",
            )
        records = await self._executor(self._repository.list_definition_changes, name)
        if stored is None and not records:
            raise ApplicationNotFound(f"there is no application {name!r}, and no history of one", next_step="see `ssoctl changes`")
        goal = await (self._goal_of_undelete(name, stored, records) if time is None else self._goal_at(name, stored, records, time))
        if goal is None:
            return RollbackPage([], [], [], None)
        if after is None:
            return await self._restore_definition(call, permit, name, stored, goal, dry_run=dry_run)
        application = goal.definition if dry_run and goal.definition else stored and stored.visible_to_callers
        if application is None:
            raise RollbackRefused(f"application {name} was deleted meanwhile", next_step="run it again")
        if goal.definition is not None and goal.definition.created_at != application.created_at:
            raise RollbackRefused(f"another application has the name {name} now", next_step="run it again from the beginning")
        return await self._restore_entries(permit, application, goal, records, _parse_cursor(after), dry_run=dry_run)

    async def _goal_at(self, name: str, stored: Application | None, records: Sequence[ChangeRecord], time: int) -> _Goal:
        later = [each for each in records if each.at > time]
        version = later[0].replaced if later else None
        # The moment just before a record means the database's own state. It brings back an application that a repair has replaced.
        may_be_lost = any(each.follows_loss for each in later) and later[0].at != time + 1
        if may_be_lost and not await self._executor(self._repository.is_before_gap, name, time):
            _refuse_if_written_back(later)
            version, later = find_repaired_version(records, time), [each for each in later if each.made_at > time]
            if version is None:
                return _goal_without_definition(name, stored, time)
            if stored is not None and not stored.deleting and version == stored.version:
                return _Goal(time, None, [], False)
        if version == 0 or (version is None and (stored is None or stored.visible_to_callers is None)):
            raise RollbackRefused(
                f"application {name} did not exist at {format_precise_timestamp(from_microseconds(time))}",
                next_step=f"choose a time from `ssoctl changes {name}`",
            )
        if version is None:
            return _Goal(time, None, [], False)
        versions = {version, *(each.replaced for each in later if each.replaced)}
        old = await self._executor(self._repository.read_definitions, name, versions)
        if version not in old:
            if stored is not None and records[-1].restored == version and records[-1].version == stored.version:
                return _Goal(time, None, [], False)
            raise RollbackRefused(
                f"the definition that application {name} had at that time has expired, or is unreadable",
                next_step="choose a later time, or roll back single configurations and mappings",
            )
        definition = old[version].application
        # Lower limits would remove the versions that are needed to undo this rollback.
        limits = definition.history.at_least((stored or old[max(old)].application).history)
        own = [each for _unused, each in sorted(old.items()) if each.application.created_at == definition.created_at]
        definition, withheld = limit_rights(
            definition._replace(history=limits), _last_rights([each.application for each in own], stored, records)
        )
        if stored is not None and (stored.created_at, stored.type) == (definition.created_at, definition.type):
            staged = await self._executor(self._repository.list_staged_fields, name, time)
            kept = [each for each in stored.fields if each.name in staged - {field.name for field in definition.fields}]
            definition = definition._replace(fields=(*definition.fields, *kept))
            withheld += [f"field {each.name} stays, because a target may have its password" for each in kept]
        return _Goal(time, definition, [grant for each in own for grant in each.grants], False, withheld=withheld)

    async def _goal_of_undelete(self, name: str, stored: Application | None, records: Sequence[ChangeRecord]) -> _Goal | None:
        """None if the application has never been deleted."""
        deletion = next((each for each in reversed(records) if each.action == "delete"), None)
        is_deleted = stored is None or stored.visible_to_callers is None
        if deletion is None and not is_deleted:
            return None
        if deletion is None or (is_deleted and deletion != records[-1]):
            raise RollbackRefused(
                f"the history does not have the deletion of application {name}",
                next_step=f"see `ssoctl changes {name}`, and use `ssoctl application rollback {name} --to TIME`",
            )
        if is_deleted:
            return (await self._goal_at(name, stored, records, deletion.at - 1))._replace(is_undelete=True)
        following = next((each for each in records if each.version > deletion.version), None)
        if following is None or following.restored != deletion.version:
            moment = format_precise_timestamp(from_microseconds(deletion.at - 1))
            raise RollbackRefused(
                f"application {name} was created again after its deletion",
                next_step=f"to get the deleted one, first delete this one. Then run `ssoctl application rollback {name} --to {moment}`",
            )
        # An earlier undelete may have been interrupted. Its entries come after its grants.
        if await self._executor(self._repository.has_changes_after, name, following.at):
            return _Goal(deletion.at - 1, None, [], True)
        return (await self._goal_at(name, stored, records, deletion.at - 1))._replace(is_undelete=True)

    async def _restore_definition(
        self, call: Call, permit: Permit, name: str, stored: Application | None, goal: _Goal, *, dry_run: bool
    ) -> RollbackPage:
        changes, application = [], goal.definition or stored
        assert application is not None  # noqa: S101  for the type checker: a deleted application has a definition
        if goal.definition is not None:
            is_foreign = stored is not None and stored.created_at != application.created_at
            lost = await self._executor(self._grants.list_grants, name) if is_foreign else []
            plan = await self._applications.restore(call, stored, goal.definition, dry_run=dry_run)
            changes = [*plan.changes, *plan.destroys, *map(_describe_lost_grant, lost)]
        if stored is not None and stored.created_at == application.created_at and not (goal.is_lost or goal.is_undelete):
            changes += self._undo_removals(permit, stored, application, goal.time, dry_run=dry_run)
        # In a dry run, the grants that the new definition deletes are still there.
        is_replaced = stored is not None and (stored.created_at, stored.type) != (application.created_at, application.type)
        grants = await self._plan_grants(application, goal, is_replaced=dry_run and is_replaced)
        changes += await self._apply_grants(permit, grants, dry_run=dry_run)
        problems = [f"the definition: {LOST_IN_RESTORE}"] * goal.is_lost + [*goal.withheld, *grants.problems]
        kind = _kind_of_entries(application)
        if not goal.is_undelete:
            gaps = await self._executor(self._repository.list_unrecorded_changes, name, kind, goal.time, MAX_LISTED_GAPS)
            problems += [f"{ENTRY_NOUNS[kind]} {each}: {GAP_IN_HISTORY}" for each in gaps]
            problems += ["more entries may have such a gap"] if len(gaps) == MAX_LISTED_GAPS else []
        return RollbackPage(changes, problems, [], _format_cursor(""))

    def _undo_removals(self, permit: Permit, stored: Application, desired: Application, time: int, *, dry_run: bool) -> list[str]:
        """The fields of that time are back, so their values count again, also those that a restore of the database brings back."""
        rights = self._node.rights
        removals = {
            each.name: at for each in desired.fields if (at := rights.decisions.find_removal(desired.name, each.name)) > time
        }
        if removals and not dry_run:
            permit.audit("undo removal of fields", f"{desired.name}: {', '.join(removals)}")
            ended = {to_key(RemovedField(desired.name, field)): Withdrawal(at + 1, False) for field, at in removals.items()}
            rights.withdraw(self._node.environment_id, ended)
        return [
            f"the values of field {each.name} from before its removal count again"
            for each in stored.fields
            if each.name in removals
        ]

    async def _plan_grants(self, application: Application, goal: _Goal, *, is_replaced: bool) -> GrantPlan:
        fields = {field.name for field in application.fields}
        present = [] if is_replaced else await self._executor(self._grants.list_grants, application.name)
        later, signed_later = await self._executor(self._repository.find_grant_changes, application.name, goal.time)
        # If a grant has a second change, a person may have removed it.
        change_counts = Counter(each.name for each in later)
        saved = [each for each in goal.grants if each.field in fields and change_counts[each.name] <= 1]
        facts = GrantFacts(
            present=[each for each in present if each.field in fields],
            saved=saved,
            first_changes={} if goal.is_undelete else {each.name: each for each in later},
            signed_later=() if goal.is_undelete else signed_later,
        )
        return plan_grants(facts)

    async def _apply_grants(self, permit: Permit, plan: GrantPlan, *, dry_run: bool) -> list[str]:
        """Returns what it has done. Adds to the problems of the plan."""
        author, changes = self._author(permit), []
        for grant in plan.remove:
            if not dry_run:
                permit.audit("delete unit credential", f"{grant.application}: {grant.credential} of {grant.unit}")
                with suppress(UnitCredentialNotFound):
                    await self._executor(
                        self._grants.delete, grant.application, grant.unit, grant.credential, author, dry_run=False
                    )
            changes.append(_describe_lost_grant(grant))
        for grant in plan.restore:
            if not dry_run:
                permit.audit("change unit credential", f"{grant.application}/{grant.source}: {grant.credential} of {grant.unit}")
            try:
                await self._executor(self._grants.put, grant, author, dry_run=dry_run, is_undelete=True)
                changes.append(f"unit {grant.unit} gets {grant.source} as {grant.credential} again")
            except UnitCredentialTaken as error:
                plan.problems.append(error.detail)
        return changes

    async def _restore_entries(
        self, permit: Permit, application: Application, goal: _Goal, records: Sequence[ChangeRecord], after: str, *, dry_run: bool
    ) -> RollbackPage:
        kind, limit = _kind_of_entries(application), entries_per_transaction(len(application.fields))
        changed = await self._executor(self._repository.list_changed_entries, application.name, kind, goal.time, after, limit)
        if goal.is_undelete:
            targets = [target for each in changed if (target := target_of_undelete(each))]
        else:
            targets = [withhold_deleted_mapping(target_at_time(each, goal.time), each.last, records) for each in changed]
        last = changed[-1].first.name if changed else None
        entries = await self._restorer.restore(permit, application, kind, targets, goal.time, dry_run=dry_run) if targets else []
        if len(entries) < len(targets):
            last = entries[-1].step.name
        withheld = [f"mapping {each.step.name}: {STAYS_DISABLED}" for each in entries if each.step.warning == STAYS_DISABLED]
        return RollbackPage(
            [], withheld, [each for each in entries if each.step.action != "none"], None if last is None else _format_cursor(last)
        )


def _last_rights(own: Sequence[Application], stored: Application | None, records: Sequence[ChangeRecord]) -> Application:
    """The rights that an application gives now, or gave at its deletion. `own` are its old definitions, oldest first. A removed
    field has its last mask.
    """
    if stored is not None and stored.created_at == own[-1].created_at:
        last = stored
    elif any(each.action == "delete" and each.replaced == own[-1].version for each in records):
        last = own[-1]
    else:  # its last definition is unreadable
        last = without_rights(own[-1])
    fields = {field.name: field for each in (*own, last) for field in each.fields}
    return last._replace(fields=tuple(fields.values()))


def _goal_without_definition(name: str, stored: Application | None, time: int) -> _Goal:
    """A restore has lost the definition of that time. The present one stays, if it belongs to the same application."""
    if stored is None or stored.visible_to_callers is None or stored.created_at > time:
        raise RollbackRefused(
            f"after the restore of the database, nobody knows the definition that application {name} had at that time,"
            " and the application was deleted since",
            next_step=f"bring it back with `ssoctl application undelete {name}`, and run this rollback again",
        )
    return _Goal(time, None, [], False, is_lost=True)


def _refuse_if_written_back(records: Sequence[ChangeRecord]) -> None:
    """The history of an application that a repair has brought back as a whole begins with that repair."""
    if returned := next((each for each in reversed(records) if each.origin is not None and each.action != "change"), None):
        raise RollbackRefused(
            f"the restore of the database has lost application {returned.name}, so nobody knows its state before the repair",
            next_step=f"choose a time after {format_precise_timestamp(from_microseconds(returned.at))}, or roll back single"
            " configurations",
        )


def _describe_lost_grant(grant: UnitCredential) -> str:
    return f"unit {grant.unit} no longer gets {grant.source} as {grant.credential}"


def _kind_of_entries(application: Application) -> EntryKind:
    return "config" if application.type is ApplicationType.CONFIG_STORE else "mapping"


def _format_cursor(name: str) -> str:
    return f"after {name}"


def _parse_cursor(text: str) -> str:
    if not text.startswith("after "):
        raise InvalidValue("`after` is not a valid position", next_step="give the `next` of the page before")
    return text.removeprefix("after ")
