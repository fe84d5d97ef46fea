"""The promotion check: lists the reasons why a server cannot be the master.

To add a condition:

* If the condition depends on the host, such as a file or the clock, write a function in a new module of `failover`, and test it in
  tests/failover. The function returns the problem or None, and may block. If it raises OSError, ssod reports "this host's disk
  cannot be read", with the reason. The function can read the host's files, but not those in /home and /tmp, nor most of /proc. Add
  the function to `host_checks` in daemon/local_server.py.
* If the condition depends on what ssod knows already, check it in `master_eligibility_problems` below. Add the values that it needs
to
  `MasterEligibilityFacts`, and set them in failover/eligibility.py. Add a row to the table in
  tests/core/ha/test_eligibility_rules.py. It needs no other test, because promotions, takeovers and the cluster all call
  `master_eligibility_problems`.
* List the condition for users in docs/operations/topologies.md, "Which server can be the master". No other page lists them.

A problem is one text. If the remedy is not obvious, add it after a colon. The text must not contain a number that changes all the
time, because standbys write each new text to the database.

A server with a problem does not take over, and nobody can promote it. In a cluster, an acting master with a problem gives up its
role. The status and `ssoctl master candidates` show the text.
"""

from typing import NamedTuple

# promote_master.yml recognizes this text, and removes its cause.
PLAIN_SERVER_MESSAGE = "server.may_become_master is false in its configuration"


class MasterEligibilityFacts(NamedTuple):
    server: str
    may_become_master: bool
    is_enrolled: bool
    keyring_problems: tuple[str, ...] = ()
    host_problems: tuple[str, ...] = ()


class SealedCopyFacts(NamedTuple):
    """The sealed copy of the keyring on a server's disk. `key_id` is the id of its current secret, and `needed_key_id` the id of
    the environment's current secret (both in hex).
    """

    needed_key_id: str | None
    key_id: str | None
    seal_problem: str | None = None


def master_eligibility_problems(facts: MasterEligibilityFacts) -> list[str]:
    """Every reason why nobody can promote this server. Empty if it could be the master."""
    problems = []
    if not facts.may_become_master:
        problems.append(PLAIN_SERVER_MESSAGE)
    if not facts.is_enrolled:
        problems.append(f"server {facts.server} is not enrolled")
    return [*problems, *facts.keyring_problems, *facts.host_problems]


def sealed_copy_problem(copy: SealedCopyFacts) -> str | None:
    """Why this server would have no keyring after a restart, or None. A server with this problem does not take over automatically.
    People can still promote it, because a promotion writes a new copy.
    """
    if copy.needed_key_id is None or copy.key_id == copy.needed_key_id:
        return None
    detail = f" ({copy.seal_problem})" if copy.seal_problem is not None else ""
    return f"the sealed copy on this host's disk is {'stale' if copy.key_id else 'missing'}{detail}"
