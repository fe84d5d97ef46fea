"""A sealing key on a PKCS#11 token, such as an HSM. It is an AES-256 key that never leaves the token.

To seal the keyring, ssod creates a new data key and encrypts the keyring with it. The token encrypts only this data key, with
AES-GCM. So it does not matter that many tokens accept only short data.

The result is `IV(12) ‖ data key encrypted by the token(48) ‖ nonce(24) ‖ ciphertext+tag`.
"""

from collections.abc import Callable
from pathlib import Path
from typing import Any, TypeVar

import msgspec
import pkcs11
from pkcs11 import Attribute, GCMParams, KeyType, Mechanism, ObjectClass, TokenFlag

from ssod.core.crypto.aead import AES_KEY_BYTES, TAG_BYTES, DecryptionFailed
from ssod.core.crypto.keyring import RandomBytesSource
from ssod.core.crypto.secretbytes import SecretBytes
from ssod.seal.keys import PKCS11_SEALING_KEY_NAME, SealingKeyUnavailable, open_with_key, seal_with_key

IV_BYTES = 12
_WRAPPED_KEY_HEADER_BYTES = IV_BYTES + AES_KEY_BYTES + TAG_BYTES
# What a token reports if another key has encrypted the data. Some tokens report only a general error.
_PKCS11_WRONG_KEY_ERRORS = (
    pkcs11.EncryptedDataInvalid,
    pkcs11.EncryptedDataLenRange,
    pkcs11.DataInvalid,
    pkcs11.GeneralError,
    pkcs11.FunctionFailed,
)

T = TypeVar("T")


class Pkcs11TokenConfig(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """The content of the file in `sealing.token`: the library of the module, the label of the token, and the label of its key."""

    module: str
    token: str
    key: str


class Pkcs11SealingKey:
    """Logs in to the token at the first use, and stays logged in. Do not use it from two threads at the same time. SealedCopy has a
    lock for this.
    """

    name = PKCS11_SEALING_KEY_NAME

    def __init__(self, config: Pkcs11TokenConfig, pin: SecretBytes | None, random: RandomBytesSource) -> None:
        self._config = config
        self._pin = pin
        self._random = random
        self._key: pkcs11.SecretKey | None = None
        self._pin_error: str | None = None

    def seal(self, plaintext: bytes, associated: bytes) -> bytes:
        data_key, iv = SecretBytes(self._random(AES_KEY_BYTES)), self._random(IV_BYTES)
        parameters = _gcm_parameters(iv, associated)
        wrapped = self._call_with_token_key(lambda key: _encrypt_on_token(key, data_key.reveal(), parameters), create=True)
        return iv + wrapped + seal_with_key(data_key, plaintext, associated, self._random)

    def open(self, sealed: bytes, associated: bytes) -> bytes:
        iv, wrapped, rest = sealed[:IV_BYTES], sealed[IV_BYTES:_WRAPPED_KEY_HEADER_BYTES], sealed[_WRAPPED_KEY_HEADER_BYTES:]
        if len(wrapped) != _WRAPPED_KEY_HEADER_BYTES - IV_BYTES:
            raise DecryptionFailed
        parameters = _gcm_parameters(iv, associated)
        data_key = self._call_with_token_key(lambda key: _decrypt_on_token(key, wrapped, parameters), create=False)
        if len(data_key) != AES_KEY_BYTES:
            raise DecryptionFailed
        return open_with_key(SecretBytes(data_key), rest, associated)

    def _call_with_token_key(self, use: Callable[[pkcs11.SecretKey], T], *, create: bool) -> T:
        """Call `use` with the key. If somebody has removed the token and inserted it again, log in again once."""
        for last in (False, True):
            fresh = self._key is None
            try:
                if self._key is None:
                    self._key = self._find_or_create_key(create=create)
                return use(self._key)
            except pkcs11.PKCS11Error as error:
                self._key = None
                if last or fresh:
                    raise SealingKeyUnavailable(
                        f"the token {self._config.token!r} does not answer: {_error_text_or_class_name(error)}"
                    ) from None
        raise AssertionError("a second try returns or raises")

    def _find_or_create_key(self, *, create: bool) -> pkcs11.SecretKey:
        session = self._login()
        label = self._config.key
        keys = list(session.get_objects({Attribute.CLASS: ObjectClass.SECRET_KEY, Attribute.LABEL: label}))
        if len(keys) > 1:
            raise SealingKeyUnavailable(
                f"the token {self._config.token!r} has {len(keys)} keys with the label {label!r}: delete all but one"
            )
        if keys:
            key = keys[0]
        elif create:
            template = {Attribute.SENSITIVE: True, Attribute.EXTRACTABLE: False, Attribute.MODIFIABLE: False}
            key = session.generate_key(KeyType.AES, AES_KEY_BYTES * 8, label=label, store=True, template=template)
        else:
            raise SealingKeyUnavailable(f"the token {self._config.token!r} has no key with the label {label!r}")
        if not isinstance(key, pkcs11.SecretKey) or key[Attribute.EXTRACTABLE]:
            raise SealingKeyUnavailable(
                f"the key {label!r} on the token {self._config.token!r} is extractable: create one that is not"
            )
        return key

    def _login(self) -> pkcs11.Session:
        if self._pin_error is not None:
            raise SealingKeyUnavailable(self._pin_error)
        name = self._config.token
        if self._pin is None:
            raise SealingKeyUnavailable("there is no credential sealing-pin with the PIN of the token: the server role writes it")
        token = self._find_token()
        if token.flags & TokenFlag.USER_PIN_LOCKED:
            raise SealingKeyUnavailable(f"the token {name!r} has locked its PIN: unlock it there")
        if token.flags & TokenFlag.USER_PIN_FINAL_TRY:
            # Leave the last attempt to a person who knows the PIN. If ssod tried a wrong PIN now, the token would be locked.
            raise SealingKeyUnavailable(
                f"the token {name!r} locks after one more wrong PIN: log in by hand once, with the correct PIN"
            )
        try:
            return token.open(rw=True, user_pin=self._pin.reveal().decode())
        except pkcs11.UserAlreadyLoggedIn:
            return token.open(rw=True)  # this process has already logged in to the token
        except UnicodeDecodeError:
            raise SealingKeyUnavailable("the PIN of the token is not valid UTF-8") from None
        except (pkcs11.PinIncorrect, pkcs11.PinInvalid, pkcs11.PinLenRange, pkcs11.PinExpired, pkcs11.PinLocked) as error:
            # Do not try this PIN again, because a few wrong attempts lock the token.
            self._pin_error = (
                f"the token {name!r} refuses the PIN ({_error_text_or_class_name(error)}); it is not tried again before a restart: "
                "give the right one in sso_sealing_pin_file and run site.yml"
            )
            raise SealingKeyUnavailable(self._pin_error) from None

    def _find_token(self) -> pkcs11.Token:
        if not Path(self._config.module).is_file():
            raise SealingKeyUnavailable(f"the PKCS#11 module {self._config.module} is not there: install the token's software")
        try:
            library = pkcs11.lib(self._config.module)
            try:
                return library.get_token(token_label=self._config.token)
            except pkcs11.NoSuchToken:
                library.reinitialize()  # some libraries find a token only if it was there when they were loaded
                return library.get_token(token_label=self._config.token)
        except pkcs11.NoSuchToken:
            raise SealingKeyUnavailable(f"the token {self._config.token!r} is not there") from None
        except pkcs11.MultipleTokensReturned:
            raise SealingKeyUnavailable(f"there are two tokens with the label {self._config.token!r}") from None
        except (pkcs11.PKCS11Error, RuntimeError) as error:
            raise SealingKeyUnavailable(
                f"the PKCS#11 module {self._config.module} cannot be used: {_error_text_or_class_name(error)}"
            ) from None


def _gcm_parameters(iv: bytes, associated: bytes) -> GCMParams:
    return GCMParams(iv, associated, TAG_BYTES * 8)


# `Any`, because pkcs11 adds the method `encrypt` only when it finds the key.
def _encrypt_on_token(key: Any, plaintext: bytes, parameters: GCMParams) -> bytes:
    return bytes(key.encrypt(plaintext, mechanism=Mechanism.AES_GCM, mechanism_param=parameters))


def _decrypt_on_token(key: Any, ciphertext: bytes, parameters: GCMParams) -> bytes:
    try:
        return bytes(key.decrypt(ciphertext, mechanism=Mechanism.AES_GCM, mechanism_param=parameters))
    except _PKCS11_WRONG_KEY_ERRORS:
        raise DecryptionFailed from None


def _error_text_or_class_name(error: Exception) -> str:
    return str(error) or type(error).__name__
