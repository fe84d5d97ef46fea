"""Asks systemd which groups a system unit names. Only systemd knows the result of templates, drop-ins and specifiers."""

import shlex
import subprocess

# A new caller waits at most this long for systemd (seconds).
SYSTEMCTL_TIMEOUT = 5.0


def read_unit_groups(unit: str) -> list[str]:
    """The names or numbers in `Group=` and `SupplementaryGroups=`. Blocks, and raises OSError if systemd does not answer."""
    command = ["systemctl", "--system", "show", "--property=Group,SupplementaryGroups", "--", unit]
    try:
        shown = subprocess.run(  # noqa: S603  a fixed program, and the unit as one argument
            command,
            stdin=subprocess.DEVNULL,
            capture_output=True,
            encoding="utf-8",
            errors="surrogateescape",
            timeout=SYSTEMCTL_TIMEOUT,
            check=False,
        )
    except subprocess.TimeoutExpired:
        raise OSError(f"systemctl has not answered within {SYSTEMCTL_TIMEOUT:g} s") from None
    if shown.returncode != 0:
        raise OSError(f"systemctl has failed: {shown.stderr.strip()}")
    settings = dict(line.partition("=")[::2] for line in shown.stdout.splitlines())
    # systemctl quotes the items of a list as a shell does, but prints a single value as it is.
    return [group for group in (settings.get("Group"), *shlex.split(settings.get("SupplementaryGroups", ""))) if group]
