"""Runs the programs of systemd. A value goes only through their standard input and output."""

import json
import secrets
import subprocess
import tempfile
from collections.abc import Sequence

from ssod.deliveries.errors import DeliveryError
from ssod.deliveries.plan import Verb

# For `validate` and `check`.
USER_COMMAND_TIMEOUT_SECONDS = 30
# Longer than the 90 s that systemd gives a unit to reload.
COMMAND_TIMEOUT_SECONDS = 300
# A unit may never get ready with a wrong value, and must still get the next one.
RESTART_WAIT_SECONDS = 2
# systemd 252 loads a credential of 873,000 bytes, and 257 one of 1 MiB.
ALWAYS_LOADABLE_BYTES = 800_000
# With --show-transaction, systemctl begins a line with this for each job that systemd has accepted.
_ENQUEUED = b"Enqueued "


class _TimedOut(DeliveryError):
    def __init__(self, message: str, stderr: bytes) -> None:
        super().__init__(message)
        self.stderr = stderr


def _run(*command: str, content: bytes = b"", timeout: int = COMMAND_TIMEOUT_SECONDS) -> subprocess.CompletedProcess[bytes]:
    try:
        return subprocess.run(command, input=content, capture_output=True, timeout=timeout, check=False)  # noqa: S603
    except subprocess.TimeoutExpired as error:
        raise _TimedOut(f"{command[0]} has not ended within {timeout} s", error.stderr or b"") from None
    except OSError as error:
        raise DeliveryError(f"{command[0]} cannot be run: {error.strerror}") from None


def _run_checked(*command: str, content: bytes = b"", timeout: int = COMMAND_TIMEOUT_SECONDS) -> bytes:
    done = _run(*command, content=content, timeout=timeout)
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
    unit = f"holdfast-command-{secrets.token_hex(8)}.service"
    # systemd-run waits for a job of Type=oneshot by itself. Its option --wait would need D-Bus.
    settings += ("Type=oneshot", f"TimeoutStartSec={USER_COMMAND_TIMEOUT_SECONDS}", "TimeoutStopSec=2", "LimitCORE=0")
    properties = (f"--property={each}" for each in ("StandardOutput=null", "StandardError=null", *settings))
    escaped = (word.replace("$", "$$") for word in words)  # systemd would expand $NAME
    done = _run("systemd-run", "--quiet", "--collect", f"--unit={unit}", *properties, "--", *escaped)
    if done.returncode == 0:
        return ""
    return " ".join(done.stderr.decode(errors="replace").split()) or _describe_end(unit)


def _describe_end(unit: str) -> str:
    """Return how the program of a failed unit has ended. systemd has forgotten the unit, so only the journal knows."""
    entries = read_journal("--output-fields=UNIT_RESULT,EXIT_CODE,EXIT_STATUS", f"UNIT={unit}")
    fields = {name: value for entry in entries for name, value in entry.items()}
    if fields.get("UNIT_RESULT") == "timeout":
        return f"no end within {USER_COMMAND_TIMEOUT_SECONDS} s"
    return f"{'exit code' if fields.get('EXIT_CODE', 'exited') == 'exited' else 'signal'} {fields.get('EXIT_STATUS', 'unknown')}"


def validate(command: Sequence[str], path: str) -> None:
    """Raises DeliveryError."""
    # With SELinux, systemd starts nginx, sshd and others in their own domains, which may not read the copy. A child of env is not
    # confined, like a command that root types.
    if reason := _run_transient(["/usr/bin/env", "--", *(word.replace("%s", path) for word in command)]):
        raise DeliveryError(
            f"`{' '.join(command)}` refuses the new file ({reason}). Next: try the command by hand, and check the template."
            " The command's output is not shown, because it may quote the value"
        )


def check(command: Sequence[str]) -> None:
    """Raises DeliveryError."""
    if reason := _run_transient(command):
        raise DeliveryError(f"`{' '.join(command)}` fails ({reason})")


def is_writable(directory: str) -> bool:
    """Outside the sandbox. Raises DeliveryError."""
    return not _run_transient(["test", "-w", directory])


def require_loadable(name: str, value: bytes, directory: str) -> None:
    """Try a large credential in a unit, because the limit depends on the version of systemd. Raises DeliveryError, OSError."""
    if len(value) > ALWAYS_LOADABLE_BYTES:
        with tempfile.NamedTemporaryFile(dir=directory) as file:
            file.write(encrypt_credential(name, value))
            file.flush()
            if _run_transient(["true"], f"LoadCredentialEncrypted={name}:{file.name}"):
                raise DeliveryError(f"this systemd cannot load a credential of {len(value):,} bytes. Next: deliver it as a file")


def read_units(units: Sequence[str], *names: str) -> dict[str, dict[str, str]]:
    """A unit has only the properties of its type. Raises DeliveryError."""
    instances = (each.replace("@.", "@any.") for each in units)  # systemd describes only the instances of a template
    text = _run_checked("systemctl", "show", f"--property={','.join(names)}", "--", *instances).decode(errors="replace")
    blocks = (
        {name: value for name, _unused, value in (line.partition("=") for line in each.splitlines())} for each in text.split("\n\n")
    )
    return {unit: next(blocks, {}) for unit in units}


def read_properties(unit: str, *names: str) -> dict[str, str]:
    """Raises DeliveryError."""
    return read_units([unit], *names)[unit]


def read_environment_files(unit: str) -> list[str]:
    """The patterns of the unit's EnvironmentFile=. Raises DeliveryError."""
    lines = _run_checked("systemctl", "show", "--property=EnvironmentFiles", "--value", "--", unit.replace("@.", "@any."))
    return [line.rpartition(" (")[0] for line in lines.decode(errors="replace").splitlines() if line]


def _query_journal(*arguments: str) -> list[dict[str, str]]:
    text = _run("journalctl", "--quiet", "--output=json", "_PID=1", *arguments).stdout.decode(errors="replace")
    return [json.loads(line) for line in text.splitlines()]


def read_journal(*arguments: str) -> list[dict[str, str]]:
    """What systemd itself has logged since the boot. Empty if that cannot be read."""
    try:
        _run("journalctl", "--sync")
        if entries := _query_journal("--boot", *arguments):
            return entries
        # In a container, the sandbox of systemd 252 shows the boot id of the host.
        newest = [] if _query_journal("--boot", "--lines=1") else _query_journal("--lines=1")
        return _query_journal(f"--boot={newest[0]['_BOOT_ID']}", *arguments) if newest else []
    except (DeliveryError, ValueError):
        return []


def require_unit(unit: str, *, must_reload: bool) -> None:
    """Raises DeliveryError."""
    properties = read_properties(unit, "LoadState", "CanReload")
    if properties.get("LoadState") == "not-found":
        raise DeliveryError(f"this host has no unit {unit}. Next: correct the name, or install the unit first")
    if must_reload and properties.get("CanReload") == "no":
        raise DeliveryError(f"{unit} cannot reload, because it has no ExecReload=. Next: write restart instead of reload")


def reset_start_limits(units: Sequence[str]) -> None:
    """Otherwise, a restart may stop a unit, and the limit may refuse to start it. Raises DeliveryError."""
    _run("systemctl", "reset-failed", "--", *units)


def refresh_unit(verb: Verb, unit: str) -> None:
    """A slow restart goes on after this has returned. Raises DeliveryError."""
    if verb == "reload":
        _run_checked("systemctl", verb, "--", unit)
        return
    try:
        done = _run("systemctl", verb, "--show-transaction", "--", unit, timeout=RESTART_WAIT_SECONDS)
    except _TimedOut as error:
        if _ENQUEUED not in error.stderr:  # systemd was busy, for example with a daemon-reload
            _run_checked("systemctl", verb, "--no-block", "--", unit)
        return
    if done.returncode != 0:
        reason = b" ".join(line for line in done.stderr.splitlines() if not line.startswith(_ENQUEUED))
        raise DeliveryError(f"`systemctl {verb} -- {unit}` has failed: {reason.decode(errors='replace')}")


def restart_parts(target: str, units: Sequence[str]) -> None:
    """Restart exactly these units of a target. Does not wait for the result. Raises DeliveryError.

    A restart of the target would start all that it wants, even a disabled unit. So would the ordinary restart of a part that is
    tied to the target.
    """
    if not units:
        return
    if any("yes" in each.values() for each in read_units(units, "RefuseManualStart", "RefuseManualStop").values()):
        refresh_unit("restart", target)  # systemd offers no other way to restart such a part
    else:
        _run_checked("systemctl", "restart", "--no-block", "--job-mode=ignore-requirements", "--", *units)


def start_units(units: Sequence[str]) -> None:
    """Does not wait for the result. Raises DeliveryError."""
    _run("systemctl", "restart", "--no-block", "--", *units)  # `start` would wait for RestartSec=
