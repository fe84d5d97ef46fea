"""A forked process looks like an ordinary one."""

from __future__ import annotations

import json
import os
import subprocess
import sys
from pathlib import Path

import forked
from waiting import LIMIT

INSPECT_PROGRAM = """
import json, os, random, signal, ssl, sys

print(json.dumps({
    "arguments": [sys.argv, sys.path, __name__, __file__, sys.modules["__main__"].__dict__ is globals()],
    "signals": [str(signal.getsignal(each)) for each in signal.valid_signals()],
    "status": [line for line in open("/proc/self/status") if line.startswith(("Name", "Umask", "PPid", "SigB", "SigI", "SigC"))],
    "groups": [os.getsid(0), os.getpgid(0)],
    "threads": os.listdir("/proc/self/task") == [str(os.getpid())],
    "files": [os.readlink(f"/proc/self/fd/{each}") for each in range(3, 100) if os.path.exists(f"/proc/self/fd/{each}")],
    "streams": [[each.encoding, each.errors, each.line_buffering] for each in (sys.stdin, sys.stdout, sys.stderr)],
    "seekable": [sys.stdin.seekable(), sys.stdout.seekable()],
    "surroundings": [os.getcwd(), dict(os.environ), sys.stdin.read()],
}))
print(random.random(), ssl.RAND_bytes(8).hex(), file=sys.stderr)
sys.exit(7)
"""


def test_forked_process_looks_like_an_ordinary_one(tmp_path: Path) -> None:
    """Only its random numbers are different each time."""
    script = tmp_path / "look.py"
    script.write_text(INSPECT_PROGRAM)
    command, environment = [sys.executable, str(script), "x"], os.environ | {"ONLY": "here"}
    ordinary = subprocess.run(command, input="in", env=environment, capture_output=True, text=True, check=False)
    first, second = (forked.run(command, b"in", environment) for _ in range(2))
    assert json.loads(first.stdout) == json.loads(ordinary.stdout)
    assert first.returncode == ordinary.returncode == 7
    assert not set(first.stderr.split()) & set(second.stderr.split())


NESTED_PROGRAM = """
import subprocess, sys

print("first")
for given in (b"[1]", b"{"):
    print(subprocess.run([sys.executable, "-I", "-m", "json.tool", "--compact"], input=given, capture_output=True))
"""


def test_process_started_by_a_forked_one_works_like_an_ordinary_one(tmp_path: Path) -> None:
    script = tmp_path / "nested.py"
    script.write_text(NESTED_PROGRAM)
    ordinary = subprocess.run([sys.executable, str(script)], capture_output=True, text=True, check=False)
    nested = forked.run([sys.executable, str(script)])
    assert (nested.stdout, nested.stderr) == (ordinary.stdout, ordinary.stderr)
    assert nested.stdout.count("returncode=0") == nested.stdout.count("returncode=1") == 1


TESTS = """
import sys
sys.path.insert(0, sys.argv[1])
import forked
forked.MODULES = ()
forked.Popen([sys.executable, sys.argv[2]]).wait()
"""


def test_forked_process_is_killed_with_the_tests(tmp_path: Path) -> None:
    script = tmp_path / "wait.py"
    script.write_text("import signal\nprint('started', flush=True)\nsignal.pause()\n")
    command = [sys.executable, "-c", TESTS, str(Path(forked.__file__).parent), str(script)]
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as tests:
        assert tests.stdout is not None
        assert tests.stdout.readline() == "started\n"
        tests.kill()
        assert tests.communicate(timeout=LIMIT)[0] == "", "its output ends when no process has it open"
