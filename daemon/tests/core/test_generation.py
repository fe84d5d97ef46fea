"""Generated values fit their rule, and favour no character."""

import base64
import random
import re
import string
from collections import Counter

import pytest

from ssod.core.generation import GenerationRule, generate_value
from ssod.errors import InvalidValue


def generate(count: int, length: int = 32, characters: str = "alphanumeric") -> list[str]:
    source = random.Random(1).randbytes  # noqa: S311  so that the test cannot fail by chance
    return [generate_value("password", GenerationRule(length, characters), source) for _ in range(count)]


@pytest.mark.parametrize(
    ("characters", "classes"),
    [
        ("alphanumeric", ["a-z", "A-Z", "0-9"]),
        ("letters", ["a-z", "A-Z"]),
        ("digits", ["0-9"]),
        ("printable", ["a-z", "A-Z", "0-9", re.escape(string.punctuation)]),
        ("alphanumeric+_+!!", ["a-z", "A-Z", "0-9", "_+!"]),
    ],
)
def test_even_the_shortest_password_has_each_class_and_nothing_else(characters: str, classes: list[str]) -> None:
    for password in generate(100, 4, characters):
        assert re.fullmatch(f"[{''.join(classes)}]{{4}}", password)
        assert all(re.search(f"[{each}]", password) for each in classes)


def test_length_of_a_key_counts_bytes() -> None:
    assert len(bytes.fromhex(generate(1, 20, "hex")[0])) == 20
    assert len(base64.b64decode(generate(1, 20, "base64")[0], validate=True)) == 20


def test_all_characters_are_equally_frequent() -> None:
    """A plain remainder of a byte would make eight of them a quarter more frequent."""
    counts = Counter("".join(generate(200, 1000)))
    assert len(counts) == 62
    assert max(counts.values()) / min(counts.values()) < 1.15


@pytest.mark.parametrize(
    ("length", "characters"),
    [(3, "hex"), (1025, "digits"), (8, "abc"), (8, "digits+"), (8, "digits+a"), (8, "digits+ "), (8, "hex+!"), (8, "printable+!")],
)
def test_wrong_rule_is_refused(length: int, characters: str) -> None:
    with pytest.raises(InvalidValue, match="password cannot be generated"):
        generate(1, length, characters)
