"""The mandate: the permission to act as the master. If a cluster decides which server is the master, the mandate is a file that the
cluster creates and removes.
"""

import os
from typing import Literal


class ClusterMandateFile:
    """The cluster's agent creates the file as root, in a directory where ssod cannot write, such as /run. A reboot removes it."""

    def __init__(self, path: str | None) -> None:
        """Without a cluster, `path` is None, and the mandate is always granted."""
        self._path = path
        self.managed_by: Literal["operator", "cluster"] = "operator" if path is None else "cluster"

    def is_granted(self) -> bool:
        return self._path is None or os.path.exists(self._path)  # if the file cannot be checked, there is no mandate

    def missing_reason(self) -> str:
        return f"mastership is managed by the cluster, which has not given it to this server ({self._path} is not there)"
