"""Splits an identity (a private key of the program `age`) into n shares, and restores it from any k of them. This uses the Shamir
scheme of PyCryptodome. docs/reference/formats.md specifies the text of a share.

Fewer than k shares reveal nothing. Each share has a checksum and the name of its identity, so that an error can say which share is
wrong.
"""

import hashlib
from collections.abc import Sequence
from typing import Annotated, Final

import msgspec

from ssod.core.limits import MAX_SHAMIR_SHARES
from ssod.errors import MSGSPEC_DECODE_ERRORS, InvalidValue, SharesRefused

SHARE_FORMAT: Final = "holdfast share 1"
SHAMIR_BLOCK_BYTES: Final = 16  # The scheme splits 16 bytes at a time, so a longer secret is cut into blocks.
Hex128Bits = Annotated[str, msgspec.Meta(pattern="^[0-9a-f]{32}$")]
ShareNumber = Annotated[int, msgspec.Meta(ge=1, le=MAX_SHAMIR_SHARES)]


class ShamirShare(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """`identity` is a unique public name of the identity that was split. `sum` is a checksum of all other fields, to find copying
    errors.
    """

    format: str
    identity: Hex128Bits
    threshold: ShareNumber
    shares: ShareNumber
    number: ShareNumber
    holder: str
    value: bytes
    sum: Hex128Bits

    def compute_checksum(self) -> str:
        words = (self.format, self.identity, self.threshold, self.shares, self.number, self.holder, self.value.hex())
        return hashlib.sha256("\n".join(str(word) for word in words).encode()).hexdigest()[:32]


def secret_fingerprint(secret: bytes) -> str:
    """A public name of the secret. It reveals nothing, because the secret has 256 random bits."""
    return hashlib.sha256(b"holdfast share 1\0" + secret).hexdigest()[:32]


def split_into_shares(secret: bytes, threshold: int, holders: Sequence[str]) -> list[bytes]:
    """Return a share for each holder, as JSON text. Any `threshold` of them restore the secret."""
    from Crypto.Protocol.SecretSharing import Shamir

    if len(set(holders)) != len(holders) or not 2 <= threshold <= len(holders) <= MAX_SHAMIR_SHARES:
        raise InvalidValue(
            f"{threshold} of {len(holders)} shares cannot be made",
            next_step=f"name 2 to {MAX_SHAMIR_SHARES} different holders, and require at least 2 of them",
        )
    padded = secret + b"\n" * (-len(secret) % SHAMIR_BLOCK_BYTES)  # line ends after an identity do no harm
    blocks = [padded[at : at + SHAMIR_BLOCK_BYTES] for at in range(0, len(padded), SHAMIR_BLOCK_BYTES)]
    rows = zip(*(Shamir.split(threshold, len(holders), block, ssss=False) for block in blocks), strict=True)
    texts = []
    for holder, parts in zip(holders, rows, strict=True):
        value = b"".join(part for _unused, part in parts)
        share = ShamirShare(SHARE_FORMAT, secret_fingerprint(secret), threshold, len(holders), parts[0][0], holder, value, "0" * 32)
        with_checksum = msgspec.structs.replace(share, sum=share.compute_checksum())
        texts.append(msgspec.json.format(msgspec.json.encode(with_checksum), indent=2) + b"\n")
    return texts


def combine_shares(texts: Sequence[str | bytes]) -> bytes:
    """Restore the secret from enough shares. Raises SharesRefused, which names the wrong share."""
    from Crypto.Protocol.SecretSharing import Shamir

    shares = [_parse_share(at, text) for at, text in enumerate(texts, 1)]
    if not shares:
        raise SharesRefused("no share was given", next_step="give as many shares as the backup's reminder says")
    first = shares[0]
    if others := [share.holder for share in shares if _share_set_parameters(share) != _share_set_parameters(first)]:
        raise SharesRefused(
            f"the shares of {', '.join(others)} belong to a different identity than the share of {first.holder}",
            next_step="use shares that were made together: they have the same `identity`",
        )
    by_number = {share.number: share for share in shares}
    if len(by_number) < first.threshold:
        given = f"{len(by_number)} of {len(shares)} are different ones" if len(by_number) < len(shares) else f"{len(shares)} given"
        raise SharesRefused(
            f"{first.threshold} shares are needed, {given}",
            next_step=f"{first.shares} holders have one; have another of them open theirs with `age -d`",
        )
    chosen = list(by_number.values())[: first.threshold]
    blocks = range(0, len(first.value), SHAMIR_BLOCK_BYTES)
    padded = b"".join(
        Shamir.combine([(s.number, s.value[at : at + SHAMIR_BLOCK_BYTES]) for s in chosen], ssss=False) for at in blocks
    )
    secret = padded.rstrip(b"\n")
    if secret_fingerprint(secret) != first.identity:
        raise SharesRefused("the shares do not combine to the identity that they name", next_step="take another copy of each")
    return secret


def _share_set_parameters(share: ShamirShare) -> tuple[str, int, int, int]:
    return share.identity, share.threshold, share.shares, len(share.value)


def _parse_share(at: int, text: str | bytes) -> ShamirShare:
    try:
        share = msgspec.json.decode(text, type=ShamirShare)
    except MSGSPEC_DECODE_ERRORS:
        share = None
    if share is None or share.format != SHARE_FORMAT or not share.value or len(share.value) % SHAMIR_BLOCK_BYTES:
        raise SharesRefused(
            f"share {at} is not a valid share", next_step="give the opened share: what `age -d` prints of the holder's file"
        ) from None
    if share.sum != share.compute_checksum():
        raise SharesRefused(f"the share of {share.holder} is altered", next_step="open the holder's file again, or take another's")
    return share
