"""Answers about the signed rows of the SSO database."""

from typing import Annotated

from ssod.core.rights import Cause
from ssod.schemas.base import EXTENSIBLE_ENUM_MARKER, ApiAnswer


class RightsStatus(ApiAnswer, frozen=True, kw_only=True):
    """`checked` is always true. `ever_checked`: some server of the environment has had the keyring, and has checked rows.
    `rejected`: how many rows this server rejects. `put_back` of them are signed, but older than what it knows.
    """

    checked: bool
    ever_checked: bool
    rejected: int
    put_back: int = 0
    sentence: str | None = None


class RejectedRow(ApiAnswer, frozen=True, kw_only=True):
    """`grants` says what the row gives once it is signed."""

    table: str
    name: str
    cause: Annotated[Cause, EXTENSIBLE_ENUM_MARKER]
    grants: list[str]


class AdoptedRows(ApiAnswer, frozen=True, kw_only=True):
    """`checked` rows were read for this page, and `rows` are those that failed. `next` is null after the last page."""

    checked: int
    rows: list[RejectedRow]
    next: str | None
