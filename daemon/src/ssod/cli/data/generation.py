"""What `config put --generate` sends, and when it asks first."""

from collections.abc import Collection
from itertools import pairwise

from ssod.cli.common.client import SsodClient, api_path
from ssod.cli.common.errors import UsageError
from ssod.cli.common.prompts import confirm
from ssod.schemas.history import History


def generation_rules(fields: list[str], length: int | None, characters: str | None) -> dict[str, dict[str, object]]:
    rule: dict[str, object] = {name: value for name, value in (("length", length), ("characters", characters)) if value is not None}
    if rule and not fields:
        raise UsageError("--length and --characters need --generate FIELD; nothing was changed")
    return dict.fromkeys(fields, rule)


def confirm_second_values(client: SsodClient, application: str, name: str, generated: Collection[str]) -> None:
    """A target may still expect the value of a field that was removed by accident."""
    history = client.get_or_none(api_path("applications", application, "config", name, "history"), History, "config-not-found")
    undecided = set(generated)
    for newer, older in pairwise(history.versions if history else ()):
        if newer.written is None:
            continue
        if older.state == "kept" and (removed := sorted(undecided.intersection(newer.written.removed))):
            confirm(
                f"generate a new value for {', '.join(removed)}, which version {newer.version} has removed. If the old one is in"
                f" use, run `ssoctl config rollback {application} {name} --to {older.version}` instead",
                yes=False,
            )
        undecided -= set(newer.written.fields)
