"""Finds the sealing keys of this host: the configured one, and others, so that ssod can still read its encrypted keyring after the
configuration has changed.
"""

from pathlib import Path

import msgspec

from ssod.core.crypto.keyring import RandomBytesSource
from ssod.core.crypto.secretbytes import SecretBytes
from ssod.core.text import NotText, decode_file, single_line
from ssod.core.validation_messages import explain_validation_error
from ssod.errors import MSGSPEC_DECODE_ERRORS, ConfigurationRefused
from ssod.seal.keys import (
    FILE,
    PKCS11_PIN_CREDENTIAL,
    PKCS11_SEALING_KEY_NAME,
    SealingKey,
    load_file_sealing_key,
    load_systemd_sealing_keys,
)


def load_sealing_keys(
    provider: str, credential: str, token: Path, state_directory: Path, credentials: str | None, random: RandomBytesSource
) -> list[SealingKey]:
    """Return the sealing keys. The first one encrypts, and all of them can decrypt. `credentials` is the value of
    CREDENTIALS_DIRECTORY. `token` is the file that describes the PKCS #11 token. Raises ConfigurationRefused if the configuration
    of a key is wrong. A missing token is not an error here.
    """
    configured = {"systemd-creds": credential, "file": FILE}.get(provider, PKCS11_SEALING_KEY_NAME)
    keys = load_systemd_sealing_keys(credentials, credential if provider == "systemd-creds" else None, random)
    file_key = load_file_sealing_key(state_directory / "sealing.key", random, create=provider == "file")
    if file_key is not None:
        keys.append(file_key)
    if token.exists() or provider == "pkcs11":
        keys.append(_load_pkcs11_sealing_key(token, credentials, random))
    return sorted(keys, key=lambda key: key.name != configured)


def _load_pkcs11_sealing_key(path: Path, credentials: str | None, random: RandomBytesSource) -> SealingKey:
    # Load this library only if there is a token.
    from ssod.seal.pkcs11_token import Pkcs11SealingKey, Pkcs11TokenConfig

    try:
        config = msgspec.toml.decode(decode_file(path.read_bytes()), type=Pkcs11TokenConfig)
    except OSError as error:
        raise ConfigurationRefused(
            f"sealing.provider is pkcs11, and {path} cannot be read: {error.strerror}",
            conditions=["it must name the module, the token and the key; the server role writes it"],
        ) from None
    except msgspec.ValidationError as error:
        raise ConfigurationRefused(f"{path} is refused", conditions=[explain_validation_error(str(error))]) from None
    except (*MSGSPEC_DECODE_ERRORS, ValueError) as error:  # Python raises ValueError for a number with thousands of digits
        raise ConfigurationRefused(f"{path} is refused", conditions=[str(error)]) from None
    return Pkcs11SealingKey(config, _read_token_pin(credentials), random)


def _read_token_pin(credentials: str | None) -> SecretBytes | None:
    if credentials is None:
        return None
    try:
        # An editor may have added a line end or blank lines to the PIN. Remove them, because a few attempts with a wrong PIN lock
        # the token.
        return SecretBytes(single_line(decode_file(Path(credentials, PKCS11_PIN_CREDENTIAL).read_bytes())).encode())
    except OSError:
        return None
    except NotText as error:
        raise ConfigurationRefused("the PIN of the token cannot be used", conditions=[f"the file with the PIN: {error}"]) from None
