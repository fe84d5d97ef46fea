"""A type for key bytes that never prints them."""

from typing import Final


class SecretBytes:
    """Holds key bytes. `repr`, `str`, pickling and comparison do not reveal them.

    Call `.reveal()` to get the bytes. To find every place that uses key bytes, search the code for `reveal`.
    """

    __slots__ = ("_value",)

    def __init__(self, value: bytes) -> None:
        self._value: Final = value

    def reveal(self) -> bytes:
        return self._value

    def __len__(self) -> int:
        return len(self._value)

    def __repr__(self) -> str:
        return f"SecretBytes({len(self._value)} bytes)"

    __str__ = __repr__

    def __reduce__(self) -> str:
        raise TypeError("key bytes are not pickled")
