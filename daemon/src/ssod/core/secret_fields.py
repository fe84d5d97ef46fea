"""Decides whether a field is masked if its declaration does not say so.

plugins/module_utils/_store/secret_fields.py links here. So this must work with Python 3.9, and import only the standard library.
"""

from __future__ import annotations

import re
from collections.abc import Mapping

_WORD = re.compile(r"[A-Z]+(?![a-z])|[A-Z]?[a-z]+")
# These also count inside a word, as in `dbpassword`.
_SECRET_PART = re.compile(r"passw|passphrase|passcode|secret|token|credential|(?<!by)pass$|pwd$|keys?$|key(tab|store)")
_SECRET_WORDS = frozenset({"pw", "pin", "psk", "dsn", "pem", "seed", "salt", "otp", "totp", "jwt", "private", "webhook"})
# These usually have a password in them.
_CONNECTION = re.compile(r"conn(ection)?str|(database|db|redis|amqp|broker|mongo|postgres(ql)?|mysql|smtp|proxy)ur[il]")


def is_secret_name(name: str) -> bool:
    """Whether the name of a field suggests a secret. A needless mask does less harm than a missing one, so `token_url` counts."""
    words = [each.lower() for each in _WORD.findall(name)]
    return any(each in _SECRET_WORDS or _SECRET_PART.search(each) for each in words) or bool(_CONNECTION.search("".join(words)))


def is_masked_by_default(name: str, stored_masks: Mapping[str, bool]) -> bool:
    """A stored field stays as it is. A new one is masked if its name suggests a secret."""
    return stored_masks.get(name, is_secret_name(name))
