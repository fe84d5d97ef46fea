"""`ssoctl sealing`: creates the systemd credentials for sealing (encrypting) this host's copy of the keyring (the master secrets).
None of these credentials is ever on the disk unencrypted.
"""

import base64
import os
import re
import secrets
import shutil
import subprocess
from collections.abc import Callable
from enum import StrEnum
from pathlib import Path
from typing import Annotated

import typer

from ssod.cli.common.errors import NotAllowed, UsageError
from ssod.cli.common.files import check_output_path, read_single_line_file
from ssod.cli.common.options import path_argument, path_option
from ssod.cli.common.output import echo
from ssod.cli.common.session import get_session
from ssod.cli.common.steps import ChangeStep
from ssod.system.disk import move_into_place, sync_name, sync_path, temporary_path

app = typer.Typer(no_args_is_help=True, help="Create the key that seals this host's keyring.")

# systemd binds a credential to its name. The unit contains LoadCredentialEncrypted=NAME:/etc/ssod/NAME.cred.
SEALING_KEY_NAME_PATTERN = re.compile(r"sealing-key(-[a-z0-9+]+)*")
PIN_CREDENTIAL_NAME = "sealing-pin"
SEALING_KEY_BYTES = 32
SYSTEMD_CREDS_PROGRAM = "systemd-creds"
# A credential begins with its type. These types use the TPM2, and have the mask of their PCRs at the same place.
KEY_SOURCE_BY_TPM2_TYPE = {
    "0c7cc07b117645919c4b0bea08bc20fe": "tpm2",
    "93a894094874449090caf2fc93cab553": "host+tpm2",
    "faf7eb9341e3412ca1a436f95a29362f": "tpm2-with-public-key",
    "af4950a849134eb1a73846304ff30c05": "host+tpm2-with-public-key",
}
PCR_MASK = slice(48, 56)
# Before version 258, systemd binds to PCR 7 by default. An update of Secure Boot's lists changes that on all hosts at once.
# But systemd 252 cannot decrypt what it has bound to no PCR. Then bind to this one, which neither the firmware nor Linux changes.
UNUSED_PCR = 21


class SystemdCredsKeySource(StrEnum):
    """The key that systemd-creds uses: this host's key, its TPM2, both, or whatever exists."""

    AUTO = "auto"
    HOST = "host"
    TPM2 = "tpm2"
    BOTH = "host+tpm2"


OutputFile = Annotated[Path, path_option("--output", "The new file. systemd binds its content to NAME.", metavar="NAME.cred")]
KeySourceOption = Annotated[SystemdCredsKeySource, typer.Option("--with-key", help="The key with which systemd-creds encrypts it.")]


@app.command()
def create(
    context: typer.Context,
    output: OutputFile,
    with_key: KeySourceOption = SystemdCredsKeySource.AUTO,
    key_file: Annotated[Path | None, path_option("--key-file", "Encrypt the key in this file, instead of a new one.")] = None,
) -> None:
    """Create a sealing key that only this host can decrypt. systemd-creds encrypts it, with the TPM2 if there is one. Needs
    root.
    """
    program = _find_systemd_creds()
    name = output.stem if SEALING_KEY_NAME_PATTERN.fullmatch(output.stem) else "sealing-key"
    check_output_path(output)
    if output.exists() or output.is_symlink():
        raise _sealing_key_exists_error(output)
    key = key_file.read_bytes() if key_file else secrets.token_bytes(SEALING_KEY_BYTES)
    if len(key) != SEALING_KEY_BYTES:
        raise UsageError(f"{key_file} has {len(key)} bytes, but a sealing key has {SEALING_KEY_BYTES}")
    with get_session(context).steps.track(ChangeStep(f"sealing key {output} was made", f"ls -l {output}")):
        _write_systemd_credential(program, name, with_key, key, output, _link_without_replacing)
    echo(f"sealing key {output} is made: only this host can open it")


@app.command()
def pin(
    context: typer.Context,
    output: OutputFile,
    pin_file: Annotated[
        Path, typer.Option("--pin-file", metavar="FILE", help="A file with the PIN on one line; `-` for standard input.")
    ],
    with_key: KeySourceOption = SystemdCredsKeySource.AUTO,
    check: Annotated[bool, typer.Option("--check", help="Only report what would be done.")] = False,
) -> None:
    """Encrypt the PIN of a PKCS#11 token so that only this host can decrypt it, unless that is done already. Needs root.

    If it is done already, the last word of the output is `unchanged`.
    """
    program = _find_systemd_creds()
    pin_bytes = read_single_line_file(pin_file, "the file with the PIN").encode()
    check_output_path(output)
    if output.exists() and _decrypt_credential(program, PIN_CREDENTIAL_NAME, output) == pin_bytes:
        echo(f"{output} holds this PIN already: unchanged")
        return
    if check:
        echo(f"{output} would be made with this PIN")
        return
    with get_session(context).steps.track(ChangeStep(f"the PIN {output} was written", f"ls -l {output}")):
        _write_systemd_credential(program, PIN_CREDENTIAL_NAME, with_key, pin_bytes, output, move_into_place)
    echo(f"{output} is made with this PIN: only this host can open it")


@app.command()
def unbind(
    context: typer.Context,
    files: Annotated[list[Path], path_argument("The sealing key or the PIN.", metavar="NAME.cred")],
) -> None:
    """Encrypt each of these files again that is bound to a PCR of the TPM2, which an update of Secure Boot changes. Needs root."""
    program = _find_systemd_creds()
    for file in files:
        header = base64.b64decode(file.read_bytes()) if file.exists() else b""
        with_key, pcrs = KEY_SOURCE_BY_TPM2_TYPE.get(header[:16].hex()), int.from_bytes(header[PCR_MASK], "little")
        if with_key is None or pcrs in {0, 1 << UNUSED_PCR}:
            continue
        if (content := _decrypt_credential(program, file.stem, file)) is None:
            raise UsageError(
                f"this host cannot decrypt {file}, so ssod would not start again", next_step="see docs/operations/sealing.md"
            )
        with get_session(context).steps.track(ChangeStep(f"{file} was encrypted again", f"ls -l {file}")):
            _write_systemd_credential(program, file.stem, with_key, content, file, move_into_place)
        echo(f"{file} no longer depends on Secure Boot")


def _find_systemd_creds() -> str:
    if os.geteuid() != 0:
        raise NotAllowed("only root can encrypt for this host with systemd-creds", next_step="run it with sudo")
    program = shutil.which(SYSTEMD_CREDS_PROGRAM)
    if program is None:
        raise UsageError(
            f"{SYSTEMD_CREDS_PROGRAM} is not installed; the command had no effect",
            next_step='install systemd 250 or newer; without systemd, as in a container, set [sealing] provider = "file"',
        )
    return program


def _encrypt_with_systemd_creds(program: str, name: str, with_key: str, pcrs: str, content: bytes, file: Path) -> None:
    process = subprocess.run(  # noqa: S603  a fixed program, and a path as one argument
        [program, "encrypt", f"--name={name}", f"--with-key={with_key}", f"--tpm2-pcrs={pcrs}", "-", str(file)],
        input=content,
        capture_output=True,
        check=False,
        umask=0o077,
    )
    if process.returncode != 0:
        # Showing systemd-creds' error output is safe: it names keys and devices, but never quotes its input, which is the secret.
        raise UsageError(
            f"{SYSTEMD_CREDS_PROGRAM} could not encrypt with the key {with_key} (exit code {process.returncode}); the command had no effect",
            conditions=process.stderr.decode(errors="replace").splitlines(),
            next_step=f"check that `{SYSTEMD_CREDS_PROGRAM} setup` works on this host; for a TPM2, that `{SYSTEMD_CREDS_PROGRAM} has-tpm2` finds one",
        )


def _decrypt_credential(program: str, name: str, file: Path) -> bytes | None:
    """The decrypted content. None if this host cannot decrypt it."""
    process = subprocess.run(  # noqa: S603  a fixed program, and a path as one argument
        [program, "decrypt", f"--name={name}", str(file), "-"], capture_output=True, check=False
    )
    return process.stdout if process.returncode == 0 else None


def _write_systemd_credential(
    program: str, name: str, with_key: str, content: bytes, output: Path, install: Callable[[Path, Path], None]
) -> None:
    temporary = temporary_path(output)
    try:
        for pcrs in ("", str(UNUSED_PCR)):
            _encrypt_with_systemd_creds(program, name, with_key, pcrs, content, temporary)
            if _decrypt_credential(program, name, temporary) == content:
                break
        else:
            raise UsageError(
                f"{SYSTEMD_CREDS_PROGRAM} cannot decrypt what it has encrypted with the key {with_key}; {output} was not written",
                next_step="check the TPM2, or do without it: --with-key host, or sso_sealing_with_key: host",
            )
        _install_credential_file(temporary, output, install)
    finally:
        temporary.unlink(missing_ok=True)


def _install_credential_file(temporary: Path, output: Path, move: Callable[[Path, Path], None]) -> None:
    try:
        os.chmod(temporary, 0o600)
        sync_path(temporary)
        move(temporary, output)
    except FileExistsError:
        raise _sealing_key_exists_error(output) from None
    except OSError as error:
        raise UsageError(f"cannot write {output}: {error.strerror}", next_step="the command had no effect") from None


def _link_without_replacing(temporary: Path, output: Path) -> None:
    """Use a link and not a rename, so that a key that appeared in the meantime is not replaced: a sealed copy may need it."""
    os.link(temporary, output)
    sync_name(output)


def _sealing_key_exists_error(output: Path) -> UsageError:
    return UsageError(
        f"{output} exists already, and the command had no effect: without it this host's sealed copy could not be opened",
        next_step="keep it; only if nothing was sealed with it, move it away first",
    )
