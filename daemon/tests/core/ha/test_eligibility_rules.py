"""Each condition for a master is checked, and the reason is readable."""

from __future__ import annotations

import pytest

from ssod.core.ha.eligibility import MasterEligibilityFacts, SealedCopyFacts, master_eligibility_problems, sealed_copy_problem

FIT = MasterEligibilityFacts("m2", may_become_master=True, is_enrolled=True)


def test_fit_server_has_no_problems() -> None:
    assert master_eligibility_problems(FIT) == []


@pytest.mark.parametrize(
    ("facts", "problem"),
    [
        (FIT._replace(may_become_master=False), "server.may_become_master is false in its configuration"),
        (FIT._replace(is_enrolled=False), "server m2 is not enrolled"),
        (FIT._replace(keyring_problems=("no keyring",)), "no keyring"),
        (FIT._replace(host_problems=("its certificate has expired",)), "its certificate has expired"),
    ],
)
def test_each_problem_makes_a_server_unfit(facts: MasterEligibilityFacts, problem: str) -> None:
    assert master_eligibility_problems(facts) == [problem]


def test_all_problems_are_reported_together() -> None:
    assert (
        len(
            master_eligibility_problems(
                MasterEligibilityFacts("m2", False, False, ("no keyring",), ("its certificate has expired", "the disk is full"))
            )
        )
        == 5
    )


@pytest.mark.parametrize(
    ("copy", "problem"),
    [
        (SealedCopyFacts(None, None), None),
        (SealedCopyFacts("a1", "a1"), None),
        (SealedCopyFacts("a1", None), "the sealed copy on this host's disk is missing"),
        (SealedCopyFacts("a1", "b2"), "the sealed copy on this host's disk is stale"),
        (SealedCopyFacts("a1", None, "no space left"), "the sealed copy on this host's disk is missing (no space left)"),
    ],
)
def test_sealed_copy_must_have_the_current_secret(copy: SealedCopyFacts, problem: str | None) -> None:
    assert sealed_copy_problem(copy) == problem
