"""ansible-test runs this file instead of a pip bootstrap from the web. It installs pip with the pip of the development tools."""

from __future__ import annotations

import subprocess
import sys

wanted = [word for word in sys.argv[1:] if word not in ("--no-setuptools", "--no-wheel")]
# ansible-test makes an environment for each of its tests. To compile all of pip in each one would take longer than most tests.
sys.exit(subprocess.call(["pip", "--python", sys.executable, "install", "--no-compile", *wanted]))
