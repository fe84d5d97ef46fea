"""The name of a new field decides whether it is masked."""

import pytest

from ssod.core.secret_fields import is_secret_name


@pytest.mark.parametrize(
    "name",
    [
        "password",
        "dbpassword",
        "DB_PASS",
        "api_token",
        "clientSecret",
        "APIKey",
        "tls.key",
        "PIN",
        "pwd2",
        "keystore",
        "privkey",
        "PGPASS",
        "dsn",
        "connection_string",
        "DATABASE_URL",
        "redis_url",
        "private_pem",
        "totp_seed",
        "slack_webhook",
    ],
)
def test_name_suggests_a_secret(name: str) -> None:
    assert is_secret_name(name)


@pytest.mark.parametrize("name", ["user", "host", "port", "mapping", "passive_mode", "bypass", "keyboard", "certificate"])
def test_name_suggests_no_secret(name: str) -> None:
    assert not is_secret_name(name)
