"""Shortens the start of `ansible-playbook`. These changes must be made before Ansible reads its first file."""

from __future__ import annotations

import gc
import hashlib
import io
import os
import pickle
from pathlib import Path
from typing import Any

import yaml

KEPT = Path("~/.cache/holdfast/yaml").expanduser() / yaml.__version__
LOAD = yaml.load
# Only Ansible's list of settings and the lists of plugins in collections are this long (characters).
LONG = 20_000


def load(stream: Any, Loader: type) -> Any:
    """Replaces `yaml.load`. Keeps the content of long files for the next run. Playbooks and variables have another loader."""
    if Loader not in (yaml.CBaseLoader, yaml.CSafeLoader):
        return LOAD(stream, Loader)
    if isinstance(stream, io.BufferedReader):
        stream = stream.read()
    if not isinstance(stream, bytes) or len(stream) < LONG:
        return LOAD(stream, Loader)
    path = KEPT / f"{Loader.__name__}-{hashlib.sha256(stream).hexdigest()}"
    if not path.exists():
        KEPT.mkdir(parents=True, exist_ok=True, mode=0o700)
        unfinished = path.with_suffix(f".{os.getpid()}")
        unfinished.write_bytes(pickle.dumps(LOAD(stream, Loader)))
        unfinished.replace(path)
    return pickle.loads(path.read_bytes())


def _share_immutable_values() -> None:
    """Ansible copies each file that it has read, with every text and number in it, and with the position of each in the file."""
    import ansible._internal  # noqa: F401  Ansible requires this import first
    from ansible.module_utils._internal import _datatag

    for kind in (_datatag._AnsibleTaggedStr, _datatag._AnsibleTaggedInt, _datatag._AnsibleTaggedFloat, _datatag.AnsibleDatatagBase):
        kind.__copy__ = lambda value: value
        kind.__deepcopy__ = lambda value, _memo: value


def install() -> None:
    # Most objects live until the end of the run, so frequent garbage collections find nothing.
    gc.set_threshold(200_000, 50, 50)
    yaml.load = load
    _share_immutable_values()
