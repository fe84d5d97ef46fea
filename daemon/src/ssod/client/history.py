"""Defines the requests about the history, and reads their answers. Both clients use this file. It opens no connection."""

from __future__ import annotations

import dataclasses
from collections.abc import Callable, Iterable, Sequence
from datetime import datetime
from functools import partial
from typing import Any, Literal, TypeVar
from urllib.parse import urlencode

from .answers import Change, Destroyed, RestoredApplication, RestoredEntry, Version
from .errors import RollbackIncomplete
from .exchange import Request, api_path

T = TypeVar("T")
Answer = TypeVar("Answer", Change, Destroyed, RestoredEntry)
Kind = Literal["config", "mapping"]
# The content of a page, and the position of the next one.
Page = tuple[T, str | None]

_SEGMENT_BY_KIND = {"config": "config", "mapping": "mappings"}


def list_versions(application: str, kind: Kind, name: str) -> Request[list[Version]]:
    path = _entry_path(application, kind, name, "history")
    return Request("GET", path, lambda document: [_parse_version(each) for each in document["versions"]])


def rollback(
    application: str, kind: Kind, name: str, to: int | None, if_version: int | None, *, dry_run: bool
) -> Request[RestoredEntry]:
    body = {"to": to, "if_version": if_version}
    return _post(_entry_path(application, kind, name, "rollback"), partial(_parse, RestoredEntry), body, dry_run=dry_run)


def undelete(application: str, kind: Kind, name: str, *, dry_run: bool) -> Request[RestoredEntry]:
    return _post(_entry_path(application, kind, name, "undelete"), partial(_parse, RestoredEntry), {}, dry_run=dry_run)


def destroy(application: str, kind: Kind, name: str, versions: Iterable[int], *, dry_run: bool) -> Request[Destroyed]:
    body = {"versions": list(versions)}
    return _post(_entry_path(application, kind, name, "destroy"), partial(_parse, Destroyed), body, dry_run=dry_run)


def restore_application(
    application: str, to: str | None, after: str | None, *, dry_run: bool
) -> Request[Page[RestoredApplication]]:
    """One page of a rollback. Without `to`, of an undelete."""
    verb, body = ("undelete", {"after": after}) if to is None else ("rollback", {"to": to, "after": after})
    return _post(api_path("applications", application, verb), _parse_restored_page, body, dry_run=dry_run)


def join_pages(pages: Sequence[RestoredApplication]) -> RestoredApplication:
    """Raises RollbackIncomplete if something was skipped."""
    result = RestoredApplication(
        tuple(each for page in pages for each in page.changes),
        tuple(each for page in pages for each in page.problems),
        tuple(each for page in pages for each in page.entries),
    )
    if not result.is_complete:
        raise RollbackIncomplete(result)
    return result


def list_changes(application: str | None, since: datetime | str | None, after: str | None) -> Request[Page[list[Change]]]:
    options = {"application": application, "since": None if since is None else format_time(since), "after": after}
    query = urlencode({name: value for name, value in options.items() if value is not None})
    target = f"/v1/changes?{query}" if query else "/v1/changes"
    return Request("GET", target, lambda document: ([_parse(Change, each) for each in document["changes"]], document["next"]))


def format_time(time: datetime | str) -> str:
    """ssod refuses a time without a zone."""
    return time if isinstance(time, str) else time.isoformat()


def _entry_path(application: str, kind: Kind, name: str, verb: str) -> str:
    return api_path("applications", application, _SEGMENT_BY_KIND[kind], name, verb)


def _post(path: str, read: Callable[[dict[str, Any]], T], body: object, *, dry_run: bool) -> Request[T]:
    """Do not repeat a change after a lost answer: a second rollback would undo the first."""
    return Request("POST", path + ("?dry_run=true" if dry_run else ""), read, body, repeatable=dry_run)


def _parse(kind: type[Answer], document: dict[str, Any]) -> Answer:
    # An earlier release does not send the members that have a default.
    values = [
        document[field.name] if field.default is dataclasses.MISSING else document.get(field.name, field.default)
        for field in dataclasses.fields(kind)
    ]
    frozen: list[Any] = [tuple(value) if isinstance(value, list) else value for value in values]
    return kind(*frozen)


def _parse_version(document: dict[str, Any]) -> Version:
    changes = (document[name] and _parse(Change, document[name]) for name in ("written", "deleted", "destroyed"))
    return Version(document["version"], document["state"], *changes)


def _parse_restored_page(document: dict[str, Any]) -> Page[RestoredApplication]:
    entries = tuple(_parse(RestoredEntry, each) for each in document["entries"])
    return RestoredApplication(tuple(document["changes"]), tuple(document["problems"]), entries), document["next"]
