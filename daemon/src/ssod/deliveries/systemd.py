"""Runs the programs of systemd. A value goes only through their standard input and output."""

import subprocess
import tempfile
from collections.abc import Sequence
from functools import partial

from ssod.deliveries.errors import DeliveryError
from ssod.deliveries.plan import Verb
from ssod.deliveries.units import PROPERTIES, UnitView, judge_unit

# For `validate` and `check`.
USER_COMMAND_TIMEOUT_SECONDS = 30
# Longer than the 90 s that systemd gives a unit to stop, and again to start.
COMMAND_TIMEOUT_SECONDS = 300
# systemd 252 loads a credential of 873,000 bytes, and 257 one of 1 MiB.
ALWAYS_LOADABLE_BYTES = 800_000


def _run(*command: str, content: bytes = b"") -> subprocess.CompletedProcess[bytes]:
    try:
        return subprocess.run(command, input=content, capture_output=True, timeout=COMMAND_TIMEOUT_SECONDS, check=False)  # noqa: S603
    except subprocess.TimeoutExpired:
        raise DeliveryError(f"{command[0]} has not ended within {COMMAND_TIMEOUT_SECONDS} s") from None
    except OSError as error:
        raise DeliveryError(f"{command[0]} cannot be run: {error.strerror}") from None


def _run_checked(*command: str, content: bytes = b"") -> bytes:
    done = _run(*command, content=content)
    if done.returncode != 0:
        raise DeliveryError(f"`{' '.join(command)}` has failed: {' '.join(done.stderr.decode(errors='replace').split())}")
    return done.stdout


def encrypt_credential(name: str, value: bytes) -> bytes:
    return _run_checked("systemd-creds", "encrypt", "--with-key=host", f"--name={name}", "-", "-", content=value)


def decrypt_credential(name: str, encrypted: bytes) -> bytes | None:
    """None if this host cannot open it."""
    done = _run("systemd-creds", "decrypt", f"--name={name}", "-", "-", content=encrypted)
    return done.stdout if done.returncode == 0 else None


def _run_transient(words: Sequence[str], *settings: str) -> str:
    """Returns why the command has failed, or an empty text. It runs outside the sandbox, because `nginx -t` and the like write
    logs. Its output may quote a value, so drop it.
    """
    limits = (f"RuntimeMaxSec={USER_COMMAND_TIMEOUT_SECONDS}", "TimeoutStopSec=2", "LimitCORE=0")
    properties = (f"--property={each}" for each in ("StandardOutput=null", "StandardError=null", *limits, *settings))
    # systemd would expand $NAME.
    done = _run("systemd-run", "--quiet", "--wait", "--collect", *properties, "--", *(word.replace("$", "$$") for word in words))
    return "" if done.returncode == 0 else " ".join(done.stderr.decode(errors="replace").split()) or f"exit code {done.returncode}"


def validate(command: Sequence[str], path: str) -> None:
    """Raises DeliveryError."""
    if reason := _run_transient([word.replace("%s", path) for word in command]):
        raise DeliveryError(
            f"`{' '.join(command)}` refuses the new file ({reason}). Next: try the command by hand, and check the template."
            " The command's output is not shown, because it may quote the value"
        )


def check(command: Sequence[str]) -> None:
    """Raises DeliveryError."""
    if reason := _run_transient(command):
        raise DeliveryError(f"`{' '.join(command)}` fails ({reason})")


def require_loadable(name: str, value: bytes, directory: str) -> None:
    """Try a large credential in a unit, because the limit depends on the version of systemd. Raises DeliveryError, OSError."""
    if len(value) > ALWAYS_LOADABLE_BYTES:
        with tempfile.NamedTemporaryFile(dir=directory) as file:
            file.write(encrypt_credential(name, value))
            file.flush()
            if _run_transient(["true"], f"LoadCredentialEncrypted={name}:{file.name}"):
                raise DeliveryError(f"this systemd cannot load a credential of {len(value):,} bytes. Next: deliver it as a file")


def read_properties(unit: str, *names: str) -> dict[str, str]:
    """A unit has only the properties of its type. Raises DeliveryError."""
    instance = unit.replace("@.", "@any.")  # systemd describes only the instances of a template
    lines = _run_checked("systemctl", "show", f"--property={','.join(names)}", "--", instance).decode(errors="replace").splitlines()
    return {name: value for name, _, value in (line.partition("=") for line in lines)}


def read_unit(unit: str) -> UnitView:
    try:
        return judge_unit(read_properties(unit, *PROPERTIES), partial(_read_last_job, unit))
    except DeliveryError as error:
        return UnitView(problem=str(error))


def _read_last_job(unit: str) -> str:
    """Only the journal tells a unit that was stopped from one that has ended."""
    jobs = (f"JOB_TYPE={each}" for each in ("start", "stop", "restart", "reload"))
    try:
        _run("journalctl", "--sync")
        options = ("--boot", "--lines=1", "--quiet", "--output=cat", "--output-fields=JOB_TYPE")
        return _run("journalctl", *options, "_PID=1", f"UNIT={unit}", *jobs).stdout.decode(errors="replace").strip()
    except DeliveryError:
        return ""


def require_unit(unit: str, *, must_reload: bool) -> None:
    """Raises DeliveryError."""
    properties = read_properties(unit, "LoadState", "CanReload")
    if properties.get("LoadState") == "not-found":
        raise DeliveryError(f"this host has no unit {unit}. Next: correct the name, or install the unit first")
    if must_reload and properties.get("CanReload") == "no":
        raise DeliveryError(f"{unit} cannot reload, because it has no ExecReload=. Next: write restart instead of reload")


def refresh_unit(verb: Verb, unit: str, *, is_down: bool) -> None:
    """Raises DeliveryError."""
    if is_down:
        _run("systemctl", "reset-failed", "--", unit)  # otherwise, the limit for starts may refuse it
    _run_checked("systemctl", "restart" if is_down else verb, "--", unit)
