"""A server in a cluster has the mandate to be the master while a file exists."""

from __future__ import annotations

from pathlib import Path

from ssod.node.mandate import ClusterMandateFile


def test_server_has_a_mandate_if_the_file_exists(tmp_path: Path) -> None:
    """Its content does not matter. If the file cannot be checked, there is no mandate."""
    mandate = ClusterMandateFile(str(tmp_path / "mandate"))
    assert not mandate.is_granted()
    assert str(tmp_path / "mandate") in mandate.missing_reason()
    (tmp_path / "mandate").touch()
    assert mandate.is_granted()
    assert not ClusterMandateFile(str(tmp_path / "mandate" / "below")).is_granted()


def test_operator_needs_no_mandate_file() -> None:
    """If operators manage the master, only the database decides."""
    assert ClusterMandateFile(None).is_granted()
