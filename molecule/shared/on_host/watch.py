"""Runs as a user of an application. When `ssod.client` reports a new configuration, this writes the time and digests of the values to a
file.
"""

from __future__ import annotations

import hashlib
import json
import sys
import time

from ssod.client import Client

for config in Client().watch("files", "transfer"):
    digests = {name: hashlib.sha256(value.encode()).hexdigest() for name, value in config.properties.items()}
    with open(sys.argv[1], "a", encoding="utf-8") as output:
        output.write(json.dumps({"at": time.time(), "digests": digests}) + "\n")
