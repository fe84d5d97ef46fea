"""Which file a recorded place names, and what it means if that file is not there."""

import pytest

from ssod.core.backups import own_backup_path, state_of_absent_file


@pytest.mark.parametrize(
    ("place", "expected"),
    [
        ("m1:/var/backups/a.age; /control on the control node; m2:/copies", "/var/backups/a.age"),
        ("m2:/var/backups/a.age; m1:/copies", None),
        ("m1: in the safe", None),
        ("restored on m1", None),
    ],
)
def test_a_server_looks_only_at_its_own_file(place: str, expected: str | None) -> None:
    assert own_backup_path(place, ["m1"]) == expected


@pytest.mark.parametrize(
    ("path", "has_directory", "expected"),
    [
        ("/var/backups/ssod/a.age", False, "missing"),
        ("/var/backups, copied to the vault every night", True, None),
        ("/var/tmp/a.age", True, "unreadable"),
        ("/var/tmp/mine/a.age", False, "unreadable"),
    ],
)
def test_a_file_is_missing_only_if_ssod_would_see_it(path: str, has_directory: bool, expected: str | None) -> None:
    assert state_of_absent_file(path, has_directory=has_directory) == expected
