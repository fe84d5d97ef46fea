"""Converts names of ENTSSO, which may contain any character, to names that Holdfast allows."""

import re
import unicodedata
from collections.abc import Iterable

from ssod.core.limits import MAX_NAME_LENGTH

_FORBIDDEN_NAME_CHARACTERS = re.compile(r"[^A-Za-z0-9._-]+")
_TRANSLITERATIONS = str.maketrans({"ß": "ss", "æ": "ae", "Æ": "AE", "ø": "o", "Ø": "O", "ł": "l", "Ł": "L", "đ": "d", "Đ": "D"})


def sanitize_name(text: str) -> str:
    """The nearest allowed name: `Client No.` becomes `Client_No`. "" if no character is allowed."""
    letters = unicodedata.normalize("NFKD", text.translate(_TRANSLITERATIONS))
    plain = "".join(each for each in letters if not unicodedata.combining(each))
    return _FORBIDDEN_NAME_CHARACTERS.sub("_", plain).strip("._-")[:MAX_NAME_LENGTH].rstrip("._-")


def quote_name_if_needed(name: str) -> str:
    return f"'{name}'" if sanitize_name(name) != name else name


def assign_unique_names(labels: Iterable[str]) -> dict[str, str]:
    """Return a unique, allowed name for each label. If a label is already an allowed name, keep it."""
    labels = list(dict.fromkeys(labels))
    names = {label: label for label in labels if sanitize_name(label) == label}
    used_names = set(names)
    for number, label in enumerate(labels):
        if label in names:
            continue
        base = name = sanitize_name(label) or f"field_{number}"
        count = 1
        while name in used_names:
            count += 1
            name = f"{base[: MAX_NAME_LENGTH - 8]}_{count}"
        names[label] = name
        used_names.add(name)
    return names
