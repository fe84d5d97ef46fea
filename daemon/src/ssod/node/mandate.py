"""The mandate: the permission to act as the master. If a cluster decides which server is the master, the mandate is a file that the
cluster creates and removes.
"""

from __future__ import annotations

import os

from ssod.schemas.master import ManagedBy


class OperatorMandate:
    """Without a cluster, the mandate is always given."""

    managed_by: ManagedBy = "operator"

    def is_granted(self) -> bool:
        return True

    def missing_reason(self) -> str:
        return ""


class ClusterMandate:
    """The mandate of a cluster. The cluster's agent creates the file as root, in a directory where ssod cannot write, such as /run.
    A reboot removes the file.
    """

    managed_by: ManagedBy = "cluster"

    def __init__(self, path: str) -> None:
        self._path = path

    def is_granted(self) -> bool:
        try:
            os.stat(self._path)
        except OSError:  # if the file cannot be checked, there is no mandate
            return False
        return True

    def missing_reason(self) -> str:
        return f"mastership is managed by the cluster, which has not given it to this server ({self._path} is not there)"
