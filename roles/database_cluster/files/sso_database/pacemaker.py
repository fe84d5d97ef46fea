"""What this member asks Pacemaker, and tells it."""

import enum
import re
from dataclasses import dataclass
from xml.etree import ElementTree

from .errors import Failure, Timeout
from .system import run

SCORE = "master-sso-database"
INSTANCES = "./resources/clone[@id='sso-database-clone']/resource"
LIMIT = 5.0  # seconds
# The copies grow together, so their disks may fill up together. Each member notices that within 7 s. Pacemaker then gets all new scores at
# once, and does not move the primary to another full disk.
FULL_DISK_DELAY = "8s"


class Score(enum.IntEnum):
    """Pacemaker tries to promote the member with the highest score. A score only chooses the candidate: the election protects the writes."""

    FIT = 1000  # the primary, or a standby that follows it
    BEST = 500  # there is no primary, and this member would win the election
    BEHIND = 250  # the same, after it has caught up
    FULL_DISK = 1  # the status of the cluster knows this value (failover.py)
    UNFIT = -1


def _run(*command: str) -> str:
    return run(*command, limit=LIMIT, as_root=True)


@dataclass(frozen=True)
class Pacemaker:
    """`name` is that of this member. Scores and other attributes are in memory, so a member loses them when it leaves the cluster."""

    name: str

    def online(self) -> list[str]:
        return _run("crm_node", "--partition").split()

    def status(self) -> ElementTree.Element:
        return ElementTree.fromstring(_run("crm_mon", "--one-shot", "--output-as=xml"))  # noqa: S314  the output of our own Pacemaker

    def attribute(self, name: str, member: str) -> str:
        """The value, or "" if there is none."""
        try:
            match = re.search(r'value="([\w-]+)"', _run("attrd_updater", "--name", name, "--query", "--node", member))
        except Timeout:
            raise
        except Failure:
            return ""
        return match[1] if match else ""

    def set_private_attribute(self, name: str, member: str, value: str) -> None:
        _run("attrd_updater", "--private", "--name", name, "--node", member, "--update", value)

    def score(self) -> int:
        return int(self.attribute(SCORE, self.name) or Score.UNFIT)

    def set_score(self, score: Score) -> None:
        """Send only a changed score, because Pacemaker then plans anew."""
        if self.attribute(SCORE, self.name) != str(score.value):
            _run("attrd_updater", "--name", SCORE, f"--update-both={score.value}", "--delay", FULL_DISK_DELAY if score is Score.FULL_DISK else "0")

    def has_primary(self) -> bool:
        return self.status().find(f"{INSTANCES}[@role='Promoted']") is not None

    def has_successor(self) -> bool:
        """Whether another member runs a standby that has followed the primary, and may be promoted."""
        status = self.status()
        banned = {ban.get("node") for ban in status.iterfind("./bans/ban") if ban.get("resource") in ("sso-database", "sso-database-clone")}
        running = {node.get("name") for node in status.iterfind(f"{INSTANCES}[@role='Unpromoted'][@failed='false']/node")}
        fit = f"attribute[@name='{SCORE}'][@value='{Score.FIT.value}']"
        return any(node.get("name") in running - banned - {self.name} and node.find(fit) is not None for node in status.iterfind("./node_attributes/node"))

    def drop_forgotten_address(self, address: str) -> bool:
        """Pacemaker never probes for the address. So after `crm_resource --refresh`, it may start it elsewhere without stopping it here."""
        found = _run("ip", "-oneline", "address", "show", "to", address).split()
        if not found or _run("crm_resource", "--resource", "sso-database-address", "--locate", "--quiet") == self.name:
            return False
        _run("ip", "address", "delete", found[3], "dev", found[1])
        return True
