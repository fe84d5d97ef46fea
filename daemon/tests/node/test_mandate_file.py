"""A server in a cluster has the mandate to be the master while a file exists."""

from __future__ import annotations

from pathlib import Path

from ssod.node.mandate import ClusterMandate, OperatorMandate


def test_server_has_a_mandate_if_the_file_exists(tmp_path: Path) -> None:
    """Its content does not matter. If the file cannot be checked, there is no mandate."""
    mandate = ClusterMandate(str(tmp_path / "mandate"))
    assert not mandate.given()
    assert str(tmp_path / "mandate") in mandate.missing()
    (tmp_path / "mandate").touch()
    assert mandate.given()
    assert not ClusterMandate(str(tmp_path / "mandate" / "below")).given()


def test_operator_needs_no_mandate_file() -> None:
    """If operators manage the master, only the database decides."""
    assert OperatorMandate().given()
