"""Lets all runs share the modules that Ansible packs for the hosts. Packing them takes a third of the CPU time of a run.

Ansible keeps packed modules for one run, in a directory that it removes at the end. This plugin puts a link to a lasting directory there.
The name of the lasting directory contains a hash of everything that is packed, so a changed module is packed again.
"""

from __future__ import annotations

import hashlib
import sys
from pathlib import Path

import ansible
from ansible import constants as C
from ansible.plugins.callback import CallbackBase

DOCUMENTATION = """
name: keep_modules
type: aggregate
short_description: Keeps packed modules for the next run
description: [For tests alone.]
"""

KEPT = Path("~/.cache/holdfast/modules").expanduser()


def _fingerprint() -> str:
    """A hash of the collection's code, the version of Ansible, and the environment with the other collections."""
    digest = hashlib.sha256(f"{ansible.__version__} {sys.prefix}".encode())
    for path in C.COLLECTIONS_PATHS:
        plugins = Path(path) / "ansible_collections" / "holdfast" / "sso" / "plugins"
        for file in sorted(plugins.glob("module*/**/*.py")):
            digest.update(b"%s\0%s\0" % (bytes(file), file.read_bytes()))
    return digest.hexdigest()[:24]


class CallbackModule(CallbackBase):
    CALLBACK_VERSION = 2.0
    CALLBACK_TYPE = "aggregate"
    CALLBACK_NAME = "keep_modules"

    def __init__(self) -> None:
        super().__init__()
        kept = KEPT / _fingerprint()
        kept.mkdir(parents=True, exist_ok=True, mode=0o700)
        (Path(C.DEFAULT_LOCAL_TMP) / "ansiballz_cache").symlink_to(kept)
