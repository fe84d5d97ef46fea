"""Creates, changes and deletes applications: their type, their fields, and who may use them."""

from collections.abc import Iterator
from contextlib import contextmanager
from functools import partial

from ssod.access.authorizer import Permit
from ssod.applications.batch_delete import DELETION_BATCH_ROWS, DELETION_START_CURSOR, DeletionCursor
from ssod.applications.definition_writer import changed_properties
from ssod.applications.plan import (
    ApplicationSpec,
    describe_data_deletions,
    describe_long_lists,
    describe_unfinished_deletion,
    may_stay_without_users,
    only_takes_away,
    plan_application_change,
    unusable_application_reasons,
)
from ssod.applications.repository import (
    ApplicationRepository,
    removed_fields,
    require_empty_application,
    require_expected_version,
)
from ssod.common.ports import Call
from ssod.common.replanner import Replanner
from ssod.core.access import Caller, check_principal, reject_joined_principals
from ssod.core.names import require_valid_name
from ssod.db.records import ALL_DATA_MARKER, Application, ApplicationUsage, ApplicationUsageCounts
from ssod.errors import (
    ApplicationIncomplete,
    ApplicationNotFound,
    DatabaseRolledBack,
    InvalidValue,
    ServerTooSlow,
    Unavailable,
    WouldLoseData,
)
from ssod.node.context import ServiceBase, ServiceContext
from ssod.schemas.applications import ApplicationType, Plan


@contextmanager
def _reporting_interruption(marked: Application) -> Iterator[None]:
    try:
        yield
    except Unavailable as error:
        error.conditions = (*error.conditions, f"{describe_unfinished_deletion(marked)}: repeat this to finish the deletion")
        raise


class ApplicationService(ServiceBase):
    def __init__(self, context: ServiceContext, repository: ApplicationRepository) -> None:
        super().__init__(context)
        self._repository = repository
        self._replanner = Replanner()

    async def list_visible(self, caller: Caller) -> list[Application]:
        await self._policy.reload([])
        applications = await self._executor(self._repository.list_all)
        return [a for a in applications if self._authorizer.has_right(caller, "read application", a)]

    async def get(self, call: Call, name: str) -> Application:
        """After a restore, this is the definition that readers get."""
        application = await self._executor(self._repository.find_newest, name) or await self._executor(self._repository.get, name)
        self._authorizer.authorize(call, "read application", application, audit="never")
        return application

    async def put(
        self, call: Call, spec: ApplicationSpec, if_version: int | None, *, accept_loss: bool, dry_run: bool
    ) -> tuple[Application, Plan]:
        """Create or replace the application. Returns it together with the plan of the change. A dry run stores nothing, and returns
        the application as it would be, but with its present version.

        Raises WouldLoseData if the change would destroy stored data, or take the name of a deleted application, and `accept_loss`
        is False. Also raises InvalidValue, ApplicationIncomplete and VersionConflict.
        """
        attempt = partial(self._put_spec, call, spec, if_version, accept_loss=accept_loss, dry_run=dry_run)
        return await (self._replanner.run(attempt) if if_version is None else attempt())

    async def _put_spec(
        self, call: Call, spec: ApplicationSpec, if_version: int | None, *, accept_loss: bool, dry_run: bool
    ) -> tuple[Application, Plan]:
        before = await self._executor(self._repository.find_newest, spec.name)
        after = spec.apply_to(before)
        takes_away = before is not None and only_takes_away(before, after)
        permit, right = self._authorize_change(call, before, after, may_be_held=takes_away)
        require_expected_version(f"application {after.name}", before.version if before else 0, if_version)
        # Only this type gives more than the others: the credentials of a host to all users on it.
        if before is not None and before.rejected and spec.type is None and before.type is ApplicationType.HOST_GROUP:
            raise InvalidValue(
                f"the stored row of application {after.name} is rejected, so its type {before.type} may be forged",
                next_step="name the type that the application must have",
            )
        self._validate(before, after)
        if problems := describe_long_lists(before, after):
            raise InvalidValue(problems[0], next_step="name groups instead of their members", conditions=problems)
        current_principals = {*before.administrators, *before.users} if before else set()
        reject_joined_principals(each for each in (*after.administrators, *after.users) if each not in current_principals)
        if not accept_loss and (before is None or before.visible_to_callers is None):
            await self._require_unused_name(after.name)
        usage, plan = await self._plan(before, after, accept_loss=accept_loss)
        if dry_run or not plan.changes:
            return after, plan
        permit.audit(right, after.name)
        try:
            return await self._store(permit, before, after, usage), plan
        except DatabaseRolledBack:
            if not takes_away:
                raise
        stored = await self._executor(self._repository.take_away, after, self._author(permit))
        await self._policy.reload_after_change([after.name])
        return stored, plan

    async def _require_unused_name(self, name: str) -> None:
        """A ciphertext is bound only to the name of its application."""
        if await self._executor(self._repository.is_deleted, name):
            raise WouldLoseData(
                f"a deleted application had the name {name}, and the users of a new one could decrypt its ciphertexts",
                next_step=f"choose another name, or run `ssoctl application undelete {name}`. To use the name again, say"
                " data_loss: accept, or --accept-data-loss with `ssoctl application put`",
            )

    async def restore(self, call: Call, before: Application | None, old: Application, *, dry_run: bool) -> Plan:
        """Make an old version of the definition the current one. Raises WouldLoseData if the history could not undo this."""
        after = old._replace(version=before.version if before else 0)
        permit, right = self._authorize_change(call, before, after)
        is_undoable = before is None or (before.history.versions > 1 and before.history.days > 0)
        if before is not None and before.created_at != after.created_at:
            raise WouldLoseData(
                f"another application has the name {before.name} now. The users of the old one could decrypt its ciphertexts",
                next_step=f"if you mean it, first delete it with `ssoctl application delete {before.name} --with-data`",
            )
        usage, plan = await self._plan(before, after, accept_loss=is_undoable)
        if plan.changes and not dry_run:
            permit.audit(right, after.name)
            await self._store(permit, before, after, usage, old.version)
        return plan

    def _authorize_change(
        self, call: Call, before: Application | None, after: Application, *, may_be_held: bool = False
    ) -> tuple[Permit, str]:
        # Administrators of an application can change its users, but not its other properties.
        only_users = before is not None and before._replace(users=after.users, deleting=()) == after
        right = "change application users" if only_users else "change application"
        permit = self._authorizer.authorize(call, right, before, audit="later", may_be_held=True)
        if not may_be_held:
            self._node.rights.require_not_held(after.name)
        return permit, right

    async def _plan(self, before: Application | None, after: Application, *, accept_loss: bool) -> tuple[ApplicationUsage, Plan]:
        usage = await self._count_affected_data(before, after)
        plan = plan_application_change(before, after, usage)
        is_lowered = before is not None and after.history.at_least(before.history) != after.history
        if is_lowered and await self._executor(self._repository.has_old_values, after.name):
            plan.destroys.append("old versions beyond the new limits of the history are removed")
        if plan.destroys and not accept_loss:
            raise WouldLoseData(
                f"stored data of application {after.name} would be lost by this change",
                next_step="keep it as it is, or say data_loss: accept",
                conditions=plan.destroys,
            )
        if before is not None and plan.destroys:
            self._require_keyring_for_history(before)
        return usage, plan

    async def _store(
        self, permit: Permit, before: Application | None, after: Application, usage: ApplicationUsage, restored: int | None = None
    ) -> Application:
        put = partial(self._repository.put, after, author=self._author(permit), restored=restored)
        application = await self._executor(put, after.version, usage)
        while application.deleting:
            with _reporting_interruption(application):
                await self._delete_marked_data(permit, after.name)
                application = await self._executor(put, application.version, cleared=application.deleting)
        permit.audit_new_version(after.name, application.version, changed_properties(before, after))
        await self._policy.reload_after_change([after.name])
        return application

    async def _delete_marked_data(self, permit: Permit, name: str) -> None:
        """Delete the data of this application that is marked for deletion. Nobody can read marked data. If the deletion is
        interrupted, the next request to change or delete the application continues it.
        """
        await self._policy.reload([name])
        cursor: DeletionCursor | None = DELETION_START_CURSOR
        divisor = 1
        while cursor is not None:
            try:
                cursor = await self._executor(self._repository.delete_batch, name, cursor, self._author(permit), divisor=divisor)
            except ServerTooSlow:
                if (divisor := divisor * 4) > DELETION_BATCH_ROWS:
                    raise

    async def find(self, name: str) -> Application | None:
        try:
            return await self._executor(self._repository.get, name)
        except ApplicationNotFound:
            return None

    @staticmethod
    def _validate(before: Application | None, application: Application) -> None:
        require_valid_name("application", application.name)
        for principal in (*application.administrators, *application.users):
            check_principal(principal)
        names = [require_valid_name("field", field.name) for field in application.fields]
        if len(names) != len(set(names)):
            raise InvalidValue(f"application {application.name} declares a field twice")
        problems = unusable_application_reasons(application)
        if application.enabled and problems and not may_stay_without_users(before, application):
            raise ApplicationIncomplete(
                f"application {application.name} cannot be enabled yet",
                next_step="complete it, or leave it disabled",
                conditions=problems,
            )

    async def _count_affected_data(self, before: Application | None, after: Application) -> ApplicationUsage:
        """Count the stored data that the change may destroy. Do not count other data, because this would be too much work for the
        database.
        """
        gone = removed_fields(before, after) if before else []
        if before is None or (before.type == after.type and not gone):
            return ApplicationUsage(ApplicationUsageCounts(0, 0, 0), {})
        return await self._executor(self._repository.count_data, after.name, gone)

    async def delete(self, call: Call, name: str, *, with_data: bool, dry_run: bool) -> list[str]:
        """Delete an application. Returns sentences about the data that is deleted with it. Raises ApplicationInUse if it has data
        and `with_data` is False.
        """
        application = await self._executor(self._repository.find_newest, name) or await self._executor(self._repository.get, name)
        permit = self._authorizer.authorize(call, "change application", application, audit="later")
        author = self._author(permit)
        self._require_keyring_for_history(application)
        counts = (await self._executor(self._repository.count_data, name)).all
        if not with_data:
            require_empty_application(name, counts)
        if not dry_run:
            permit.audit("delete application", name)
            gone = await self._executor(self._repository.delete, name, with_data=with_data, author=author)
            while not gone:
                with _reporting_interruption(application._replace(deleting=(ALL_DATA_MARKER,))):
                    await self._delete_marked_data(permit, name)
                    gone = await self._executor(self._repository.delete, name, with_data=True, resume=True, author=author)
            await self._policy.reload_after_change([name])
        return describe_data_deletions(counts)
