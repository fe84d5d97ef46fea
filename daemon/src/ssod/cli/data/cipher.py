"""`ssoctl encrypt` and `ssoctl decrypt`: convert one value from standard input to standard output, byte for byte."""

import base64
from pathlib import Path
from typing import Annotated

import typer

from ssod.cli.common.client import api_path
from ssod.cli.common.errors import UsageError
from ssod.cli.common.files import STDIN_PATH, read_file_or_stdin
from ssod.cli.common.options import ApplicationName, path_option
from ssod.cli.common.output import print_bytes
from ssod.cli.common.session import get_session
from ssod.core.text import NotText, decode_file
from ssod.schemas.applications import Ciphertext, Plaintext

EncryptionContext = Annotated[
    str, typer.Argument(metavar="CONTEXT", help="Any text that names the place of the value. Decryption needs the same text.")
]
InputFile = Annotated[Path, path_option("--file", "Read the value from this file. Default: standard input.")]


def encrypt(
    context: typer.Context, application: ApplicationName, encryption_context: EncryptionContext, file: InputFile = STDIN_PATH
) -> None:
    """Encrypt one value from standard input.

    The value is all bytes of the input, including the last line end.
    """
    plaintext = read_file_or_stdin(file, "the value")
    body = {"application": application, "context": encryption_context, "plaintext": base64.b64encode(plaintext).decode()}
    print(get_session(context).client.post_read_only(api_path("encrypt"), body, Ciphertext).document.ciphertext)


def decrypt(
    context: typer.Context, application: ApplicationName, encryption_context: EncryptionContext, file: InputFile = STDIN_PATH
) -> None:
    """Decrypt one value, and print exactly its bytes."""
    try:
        ciphertext = decode_file(read_file_or_stdin(file, "the ciphertext")).strip()
    except NotText:
        raise UsageError(
            "the input is not a ciphertext from ssod", next_step="a ciphertext is one line of ASCII that begins with hf1."
        ) from None
    body = {"application": application, "context": encryption_context, "ciphertext": ciphertext}
    print_bytes(get_session(context).client.post_read_only(api_path("decrypt"), body, Plaintext).document.plaintext)
