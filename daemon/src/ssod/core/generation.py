"""Makes random passwords and keys by a rule."""

import base64
import string
from collections.abc import Iterator

import msgspec

from ssod.core.crypto.keyring import RandomBytesSource
from ssod.core.limits import MAX_GENERATED_LENGTH, MIN_GENERATED_LENGTH
from ssod.errors import InvalidValue

_LETTERS = (string.ascii_lowercase, string.ascii_uppercase)
# Targets often require one character of each class, so a password has them.
_CLASSES_BY_NAME = {
    "alphanumeric": (*_LETTERS, string.digits),
    "letters": _LETTERS,
    "digits": (string.digits,),
    "printable": (*_LETTERS, string.digits, string.punctuation),
}
_KEY_ENCODERS = {"hex": bytes.hex, "base64": lambda key: base64.b64encode(key).decode()}


class GenerationRule(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """`characters` is alphanumeric, letters, digits or printable. Symbols can follow a plus sign, as in `alphanumeric+-_!`. With
    hex or base64, the value is a key, and `length` counts its bytes.
    """

    length: int = 32
    characters: str = "alphanumeric"


def generate_value(field: str, rule: GenerationRule, random: RandomBytesSource) -> str:
    """Every value that fits the rule is equally likely. Raises InvalidValue for a wrong rule."""
    if not MIN_GENERATED_LENGTH <= rule.length <= MAX_GENERATED_LENGTH:
        raise InvalidValue(
            f"{field} cannot be generated with the length {rule.length}",
            next_step=f"use {MIN_GENERATED_LENGTH} to {MAX_GENERATED_LENGTH}",
        )
    if encode := _KEY_ENCODERS.get(rule.characters):
        return encode(random(rule.length))
    classes = _parse_classes(field, rule.characters)
    characters = _draw_characters("".join(classes), random)
    while True:
        password = "".join(next(characters) for _unused in range(rule.length))
        if all(not set(each).isdisjoint(password) for each in classes):
            return password


def _parse_classes(field: str, characters: str) -> tuple[str, ...]:
    name, plus, symbols = characters.partition("+")
    if name in _CLASSES_BY_NAME and not plus:
        return _CLASSES_BY_NAME[name]
    if name in _CLASSES_BY_NAME and name != "printable" and symbols and set(symbols) <= set(string.punctuation):
        return (*_CLASSES_BY_NAME[name], "".join(sorted(set(symbols))))
    raise InvalidValue(
        f"{field} cannot be generated from the characters {characters[:64]!r}",
        next_step=f"use {', '.join([*_CLASSES_BY_NAME, *_KEY_ENCODERS])}, or name the symbols, as in alphanumeric+-_!",
    )


def _draw_characters(alphabet: str, random: RandomBytesSource) -> Iterator[str]:
    # Skip the highest bytes, which would favour the first characters.
    limit = 256 - 256 % len(alphabet)
    while True:
        yield from (alphabet[byte % len(alphabet)] for byte in random(64) if byte < limit)
