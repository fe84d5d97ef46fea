"""What clients of the OpenBao API send and receive. Clients also send members that are not defined here (parameters.py)."""

from typing import Annotated, Generic, TypeVar

import msgspec

from ssod.api.requests import MAX_ITEMS_PER_BATCH, FieldValue
from ssod.core import limits
from ssod.schemas.base import Bytes

T = TypeVar("T")
# Like OpenBao, ssod accepts numbers and flags as text, because `bao write` sends only text. A member may be null.
CasVersion = Annotated[int, msgspec.Meta(ge=0)] | Annotated[str, msgspec.Meta(pattern="^[0-9]{1,18}$")]
VersionNumbers = int | Annotated[str, msgspec.Meta(pattern="^[0-9]{1,18}(,[0-9]{1,18})*$")]
# Line ends are allowed, because the command `base64` writes them.
Base64 = Annotated[str, msgspec.Meta(extra_json_schema={"pattern": "^[A-Za-z0-9+/=\\r\\n]*$"})]
TransitItemReference = Annotated[str, msgspec.Meta(max_length=limits.MAX_FREE_TEXT_LENGTH)]


class Answer(msgspec.Struct, Generic[T], kw_only=True):
    """`lease_duration` is the number of seconds after which an agent reads the value again."""

    request_id: str
    data: T
    lease_id: str = ""
    renewable: bool = False
    lease_duration: int = 0
    wrap_info: None = None
    warnings: list[str] | None = None
    auth: None = None


class Metadata(msgspec.Struct):
    version: int
    created_time: str
    deletion_time: str = ""
    destroyed: bool = False
    custom_metadata: None = None


class KvSecret(msgspec.Struct):
    data: dict[str, str]
    metadata: Metadata


class Subkeys(msgspec.Struct):
    """The names of a secret's fields, without their values."""

    subkeys: dict[str, None]
    metadata: Metadata


class EngineSettings(msgspec.Struct):
    """`max_versions` is the limit of the application. It is 0 for the engine `secret`, which has all applications."""

    max_versions: int
    cas_required: bool = False
    metadata_cas_required: bool = False
    delete_version_after: str = "0s"


class Keys(msgspec.Struct):
    keys: list[str]


class VersionTimes(msgspec.Struct):
    created_time: str
    deletion_time: str = ""
    destroyed: bool = False


class SecretMetadata(msgspec.Struct):
    """`max_versions` is 0, because the limit belongs to the application."""

    current_version: int
    oldest_version: int
    created_time: str
    updated_time: str
    versions: dict[str, VersionTimes]
    max_versions: int = 0
    current_metadata_version: int = 0
    metadata_cas_required: bool = False
    cas_required: bool = False
    delete_version_after: str = "0s"
    custom_metadata: None = None


class MetadataBody(msgspec.Struct):
    """Settings of a secret or an engine. ssod has none, and accepts only those that change nothing."""

    max_versions: int | str | None = None
    cas_required: bool | str | None = None
    delete_version_after: str | int | None = None
    custom_metadata: dict[str, str] | None = None
    metadata_cas: int | str | None = None
    metadata_cas_required: bool | str | None = None

    def changes_nothing(self, *max_versions: int) -> bool:
        """Whether all settings have their defaults, apart from one of these limits."""
        return (
            str(self.max_versions or 0) in map(str, (0, *max_versions))
            and {self.cas_required, self.metadata_cas_required} <= {None, False, "false"}
            and self.delete_version_after in {None, 0, "0", "0s"}
            and not self.custom_metadata
            and self.metadata_cas is None
        )


class Options(msgspec.Struct):
    """`cas` is the version that must exist; 0 means that none may exist."""

    cas: CasVersion | None = None


class SecretBody(msgspec.Struct):
    data: dict[str, FieldValue]
    options: Options | None = None


class PatchBody(msgspec.Struct):
    """The fields to change. `null` removes one."""

    data: dict[str, FieldValue | None]
    options: Options | None = None


class VersionsBody(msgspec.Struct):
    versions: Annotated[list[VersionNumbers], msgspec.Meta(min_length=1, max_length=limits.MAX_OPENBAO_VERSIONS)] | VersionNumbers

    def __post_init__(self) -> None:
        if sum(each.count(",") + 1 for each in self._texts) > limits.MAX_OPENBAO_VERSIONS:
            raise ValueError(f"`versions` has more than {limits.MAX_OPENBAO_VERSIONS:,} numbers")

    @property
    def _texts(self) -> list[str]:
        return list(map(str, self.versions if isinstance(self.versions, list) else [self.versions]))

    @property
    def numbers(self) -> set[int]:
        return {int(number) for each in self._texts for number in each.split(",")}


class MountOptions(msgspec.Struct):
    version: str = "2"


class Mount(msgspec.Struct):
    path: str
    type: str
    options: MountOptions | None
    description: str = ""
    accessor: str = ""
    config: dict[str, str] = {}
    local: bool = False
    uuid: str = ""


class Token(msgspec.Struct, kw_only=True):
    """There is no token. This describes the connection, whose caller is `display_name`."""

    id: str
    display_name: str
    path: str
    creation_time: int
    issue_time: str
    expire_time: str
    ttl: int
    creation_ttl: int
    accessor: str = ""
    policies: tuple[str, ...] = ("default",)
    meta: None = None
    entity_id: str = ""
    type: str = "service"
    explicit_max_ttl: int = 0
    num_uses: int = 0
    orphan: bool = True
    renewable: bool = True


class LoginBody(msgspec.Struct):
    """`role_id` belongs to an AppRole, and `name` to a certificate. Both are ignored."""

    role_id: str | None = None
    name: str | None = None


class Auth(msgspec.Struct, kw_only=True):
    client_token: str
    lease_duration: int
    metadata: dict[str, str]
    accessor: str = ""
    policies: tuple[str, ...] = ("default",)
    token_policies: tuple[str, ...] = ("default",)
    renewable: bool = True
    token_type: str = "service"  # noqa: S105
    entity_id: str = ""
    orphan: bool = True
    num_uses: int = 0


class LoggedIn(msgspec.Struct, kw_only=True):
    request_id: str
    auth: Auth
    lease_id: str = ""
    renewable: bool = False
    lease_duration: int = 0
    data: None = None
    wrap_info: None = None
    warnings: list[str] | None = None


class Initialized(msgspec.Struct):
    initialized: bool


class SealHealth(msgspec.Struct, kw_only=True):
    initialized: bool
    sealed: bool
    server_time_utc: int
    version: str
    standby: bool = False
    performance_standby: bool = False
    replication_performance_mode: str = "disabled"
    replication_dr_mode: str = "disabled"


class SealStatus(msgspec.Struct, kw_only=True):
    initialized: bool
    sealed: bool
    version: str
    type: str = "ssod"
    t: int = 0
    n: int = 0
    progress: int = 0
    nonce: str = ""
    migration: bool = False
    recovery_seal: bool = False
    storage_type: str = "ssod"


class Leader(msgspec.Struct):
    """Every server answers all requests, so clients see no leader."""

    ha_enabled: bool = False
    is_self: bool = False
    leader_address: str = ""
    leader_cluster_address: str = ""


class TransitItemOptions(msgspec.Struct, kw_only=True):
    """Options that a client may send with a value. If an unsupported one is set, the request is refused."""

    reference: TransitItemReference | None = None
    context: str | None = None
    associated_data: str | None = None
    nonce: str | None = None
    key_version: int | str | None = None
    convergent_encryption: bool | str | None = None


class PlainItem(TransitItemOptions, kw_only=True):
    plaintext: Base64 | None = None


class SealedItem(TransitItemOptions, kw_only=True):
    ciphertext: str | None = None


class TransitEncryptBody(PlainItem, kw_only=True):
    """Either a plaintext or a batch."""

    batch_input: Annotated[list[PlainItem], msgspec.Meta(min_length=1, max_length=MAX_ITEMS_PER_BATCH)] | None = None
    partial_failure_response_code: int | str | None = None


class TransitRewrapBody(SealedItem, kw_only=True):
    """Either a ciphertext or a batch."""

    batch_input: Annotated[list[SealedItem], msgspec.Meta(min_length=1, max_length=MAX_ITEMS_PER_BATCH)] | None = None


class TransitDecryptBody(TransitRewrapBody, kw_only=True):
    """Either a ciphertext or a batch."""

    partial_failure_response_code: int | str | None = None


class Result(msgspec.Struct, omit_defaults=True):
    """Exactly one of the first three fields is set."""

    ciphertext: str | None = None
    plaintext: Bytes | None = None
    error: str | None = None
    key_version: int | None = None
    reference: str | None = None


class Transit(msgspec.Struct, omit_defaults=True):
    """The result for one value, or for a batch in its order."""

    ciphertext: str | None = None
    plaintext: Bytes | None = None
    key_version: int | None = None
    batch_results: list[Result] | None = None
