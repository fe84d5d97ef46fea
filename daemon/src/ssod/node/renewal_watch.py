"""Finds out whether a certificate of the user's own CA was not renewed. files/renewal.py of the role pki installs such
certificates, and leaves the reports that are read here.
"""

from collections.abc import Callable
from contextlib import suppress
from pathlib import Path

from sqlalchemy import func, select

from ssod.common.executor import BlockingExecutor
from ssod.core.ha.state import Mastership
from ssod.db.database import Repository
from ssod.errors import DatabaseUnavailable
from ssod.node.state import Node

# This file is beside the server's certificate, and says what is wrong.
REPORT_FILE = "not-renewed"
MAX_REPORT_LENGTH = 1000  # characters
# PostgreSQL's host may have no ssod, so it reports through this setting. It has no text, because the database is not trusted.
POSTGRESQL_FLAG = "holdfast.certificate_not_renewed"
POSTGRESQL_PROBLEM = (
    "the certificate of PostgreSQL was not renewed: run `journalctl -u holdfast-certificate-postgresql` on its host"
)


class RenewalRepository(Repository):
    def is_flag_set(self) -> bool:
        if self._database.dialect_name != "postgresql":
            return False
        return bool(self._database.fetch_all(select(func.current_setting(POSTGRESQL_FLAG, True)))[0][0] == "on")


class RenewalWatch:
    def __init__(
        self, node: Node, certificate: str, repository: RenewalRepository, disk: BlockingExecutor, database: BlockingExecutor
    ) -> None:
        """`certificate` is the path of this server's certificate."""
        self._node = node
        self._report = Path(certificate).with_name(REPORT_FILE)
        self._repository = repository
        self._disk, self._database = disk, database
        self._is_flag_set = False

    async def check(self, warn: Callable[[str], None]) -> None:
        """Only the master asks PostgreSQL, so that its problem is reported once."""
        if self._node.mastership is not Mastership.ACTIVE:
            self._is_flag_set = False
        else:
            with suppress(DatabaseUnavailable):  # keep the last answer. DatabasePoller reports the loss
                self._is_flag_set = await self._database(self._repository.is_flag_set)
        problems = [await self._disk(self._read_report), POSTGRESQL_PROBLEM if self._is_flag_set else ""]
        self._node.certificate.set_renewal_problem("; ".join(filter(None, problems)) or None, warn)

    def _read_report(self) -> str:
        try:
            return " ".join(self._report.read_text(encoding="utf-8", errors="replace").split())[:MAX_REPORT_LENGTH]
        except FileNotFoundError:
            return ""
        except OSError as error:
            return f"{self._report} cannot be read: {error.strerror}"
