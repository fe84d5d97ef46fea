"""Runs the programs of systemd. A value goes only through their standard input and output."""

import subprocess
from collections.abc import Sequence

from ssod.deliveries.errors import DeliveryError
from ssod.deliveries.plan import Verb

VALIDATE_TIMEOUT_SECONDS = 30
# Longer than the 90 s that systemd gives a unit to stop, and again to start.
COMMAND_TIMEOUT_SECONDS = 300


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


def validate(command: Sequence[str], path: str) -> None:
    """Run the command outside the sandbox, because `nginx -t` and the like write logs. Its output may quote a value, so drop it."""
    properties = ("StandardOutput=null", "StandardError=null", f"RuntimeMaxSec={VALIDATE_TIMEOUT_SECONDS}", "LimitCORE=0")
    # systemd would expand $NAME.
    words = [word.replace("%s", path).replace("$", "$$") for word in command]
    done = _run("systemd-run", "--quiet", "--wait", "--collect", *(f"--property={each}" for each in properties), "--", *words)
    if done.returncode != 0:
        reason = " ".join(done.stderr.decode(errors="replace").split()) or f"exit code {done.returncode}"
        raise DeliveryError(
            f"`{' '.join(command)}` refuses the new file ({reason}). Next: try the command by hand, and check the template."
            " The command's output is not shown, because it may quote the value"
        )


def _read_unit_property(unit: str, name: str) -> str:
    instance = unit.replace("@.", "@any.")  # systemd describes only the instances of a template
    return _run_checked("systemctl", "show", f"--property={name}", "--value", "--", instance).decode().strip()


def read_unit_state(unit: str) -> str:
    """Such as active, activating, failed or inactive."""
    return _read_unit_property(unit, "ActiveState")


def require_unit(unit: str, *, must_reload: bool) -> None:
    """Raises DeliveryError."""
    if _read_unit_property(unit, "LoadState") == "not-found":
        raise DeliveryError(f"this host has no unit {unit}. Next: correct the name, or install the unit first")
    if must_reload and _read_unit_property(unit, "CanReload") == "no":
        raise DeliveryError(f"{unit} cannot reload, because it has no ExecReload=. Next: write restart instead of reload")


def refresh_unit(verb: Verb, unit: str) -> None:
    """Leave a stopped unit alone. Start a failed one, because the old content may be why it has failed."""
    state = read_unit_state(unit)
    is_running = state not in ("failed", "inactive", "deactivating")
    require_unit(unit, must_reload=verb == "reload" and is_running)
    if state == "failed":
        _run_checked("systemctl", "reset-failed", "--", unit)
        _run_checked("systemctl", "start", "--", unit)
    elif is_running:
        _run_checked("systemctl", verb, "--", unit)
