"""Takes the rights out of an import that the environment does not give now. It changes nothing."""

import shlex
from collections.abc import Collection, Iterator

from ssod.applications.withheld_rights import limit_rights, without_rights
from ssod.db.pagination import Key
from ssod.db.records import Application, UnitCredential
from ssod.export.import_repository import MappingWithApplication, StoreRows
from ssod.export.rows import mapping_label, unit_credential_label
from ssod.schemas.export import Replacement


class ImportLimiter:
    """After `limit`, `withheld` describes the rights that its result lacks. `deleted` are the names of deleted applications."""

    def __init__(self, existing: StoreRows, deleted: Collection[str]) -> None:
        self._existing = existing
        self._deleted = deleted
        self.withheld: list[Replacement] = []

    def limit(self, imported: StoreRows, deleted_mappings: Collection[Key]) -> StoreRows:
        return StoreRows(
            list(self._limit_applications(imported)),
            self._limit_roles(imported),
            imported.configs,
            list(self._limit_mappings(imported, deleted_mappings)),
            list(self._limit_unit_credentials(imported)),
        )

    def _record(self, section: str, label: str, sentences: list[str]) -> None:
        if sentences:
            self.withheld.append(Replacement(section, label, sentences))

    def _limit_applications(self, imported: StoreRows) -> Iterator[Application]:
        existing = {each.name: each for each in self._existing.applications}
        for each in imported.applications:
            if each.name in existing:
                limited, withheld = limit_rights(each, existing[each.name])
            elif each.name in self._deleted:
                limited, withheld = limit_rights(each, without_rights(each))
                if withheld:
                    withheld.insert(0, "a deleted application had this name, and new users could decrypt its ciphertexts")
            else:
                limited, withheld = each, []
            self._record("applications", f"application {each.name}", withheld)
            yield limited

    def _limit_roles(self, imported: StoreRows) -> dict[str, frozenset[str]]:
        roles = {}
        for role, members in imported.roles.items():
            stored = self._existing.roles.get(role, frozenset())
            roles[role] = members & stored
            withheld = [
                f"{each} is no member now; to change that, run `ssoctl role add {role} {shlex.quote(each)}`"
                for each in sorted(members - stored)
            ]
            self._record("roles", f"role {role}", withheld)
        return roles

    def _limit_mappings(self, imported: StoreRows, deleted_mappings: Collection[Key]) -> Iterator[MappingWithApplication]:
        existing = {(each.application, each.sealed.mapping.principal): each.sealed.mapping for each in self._existing.mappings}
        for each in imported.mappings:
            mapping, withheld = each.sealed.mapping, []
            if (each.application, mapping.principal) in deleted_mappings:
                command = shlex.join(["ssoctl", "mapping", "undelete", each.application, mapping.principal])
                sentence = f"it is deleted now; to change that, run `{command}`"
                self._record("mappings", mapping_label(each.application, mapping.principal), [sentence])
                continue
            stored = existing.get((each.application, mapping.principal), mapping)
            if stored.disabled_by_administrator and not mapping.disabled_by_administrator:
                mapping = mapping._replace(disabled_by_administrator=True)
                command = shlex.join(["ssoctl", "mapping", "enable", each.application, mapping.principal])
                withheld.append(f"it is disabled now; to change that, run `{command}`")
            if stored.disabled_by_user and not mapping.disabled_by_user:
                mapping = mapping._replace(disabled_by_user=True)
                withheld.append("its user has disabled it, and can enable it again")
            self._record("mappings", mapping_label(each.application, mapping.principal), withheld)
            yield each._replace(sealed=each.sealed._replace(mapping=mapping))

    def _limit_unit_credentials(self, imported: StoreRows) -> Iterator[UnitCredential]:
        existing = set(self._existing.unit_credentials)
        for each in imported.unit_credentials:
            if each in existing:
                yield each
                continue
            words = ["ssoctl", "unit-credential", "set", each.application, each.unit, each.credential, each.config, each.field]
            sentence = f"the unit does not get {each.source} now; to change that, run `{shlex.join(words)}`"
            self._record("unit_credentials", unit_credential_label(each.unit, each.credential), [sentence])
