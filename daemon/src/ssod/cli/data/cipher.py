"""`ssoctl encrypt` and `ssoctl decrypt`: convert one value from standard input to standard output, byte for byte."""

from __future__ import annotations

import base64
import binascii
from pathlib import Path
from typing import Annotated

import typer

from ssod.cli.common.client import path_of
from ssod.cli.common.errors import Unreachable, UsageRefused
from ssod.cli.common.files import STANDARD_INPUT, read_input
from ssod.cli.common.output import print_value
from ssod.cli.common.responses import Ciphertext, Plaintext
from ssod.cli.common.session import session_of
from ssod.core.text import NotText, text_of

Application = Annotated[str, typer.Argument(metavar="APP")]
Context = Annotated[
    str, typer.Argument(metavar="CONTEXT", help="Any text that names the place of the value. Decryption needs the same text.")
]
Source = Annotated[
    Path, typer.Option("--file", metavar="FILE", readable=False, help="Read the value from this file. Default: standard input.")
]


def encrypt(context: typer.Context, application: Application, place: Context, file: Source = STANDARD_INPUT) -> None:
    """Encrypt one value: all bytes of standard input, including the last line end."""
    plaintext = read_input(file, "the value")
    body = {"application": application, "context": place, "plaintext": base64.b64encode(plaintext).decode()}
    print(session_of(context).client.compute(path_of("encrypt"), body, Ciphertext).document.ciphertext)


def decrypt(context: typer.Context, application: Application, place: Context, file: Source = STANDARD_INPUT) -> None:
    """Decrypt one value, and print exactly its bytes."""
    try:
        ciphertext = text_of(read_input(file, "the ciphertext")).strip()
    except NotText:
        raise UsageRefused("that is no ciphertext of ssod's", next_step="it is one line of ASCII that begins with hf1.") from None
    body = {"application": application, "context": place, "ciphertext": ciphertext}
    document = session_of(context).client.compute(path_of("decrypt"), body, Plaintext).document
    try:
        plaintext = base64.b64decode(document.plaintext, validate=True)
    except binascii.Error:
        raise Unreachable("ssod's answer holds no base64", next_step="see that ssoctl and ssod are of one version") from None
    print_value(plaintext)
