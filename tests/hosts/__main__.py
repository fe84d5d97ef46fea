"""Start the command line from a path, without installation: `scripts/testhosts` runs this file."""

from __future__ import annotations

import sys
from pathlib import Path

sys.path[0] = str(Path(__file__).resolve().parent.parent)

from hosts.cli import main

if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
