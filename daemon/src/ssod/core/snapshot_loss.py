"""Decides whether values have vanished from the SSO database without ssod, and which snapshot is kept because of that."""

import msgspec


class Loss(msgspec.Struct, frozen=True, omit_defaults=True):
    """`kept` is the name of the last snapshot from before the loss."""

    sentence: str
    kept: str
