"""Transit's `rewrap` moves a ciphertext to the current master secret."""

from __future__ import annotations

from servers import Server, back_up

from ssod.core.crypto.envelope import envelope_from_text, read_envelope_key_id


def key_id(ciphertext: str) -> bytes:
    return read_envelope_key_id(envelope_from_text(ciphertext.removeprefix("vault:v1:")))


def test_rewrap_encrypts_with_the_new_secret_after_a_rotation(m1: Server) -> None:
    old = m1.encrypt(b"value", "c")
    m1.ok("POST", "/v1/secret/rotation/prepare", {})
    back_up(m1)
    m1.ok("POST", "/v1/secret/rotation/switch", {"timeout": 5})
    single = m1.ok("POST", "/v1/transit/app/rewrap/c", {"ciphertext": old})["data"]
    (in_batch,) = m1.ok("POST", "/v1/transit/rewrap/app:c", {"batch_input": [{"ciphertext": old}]})["data"]["batch_results"]
    for result in (single, in_batch):
        assert key_id(result["ciphertext"]) == key_id(m1.encrypt(b"")) != key_id(old)
        assert m1.decrypt(result["ciphertext"].removeprefix("vault:v1:"), "c") == b"value"


def test_rewrap_refuses_the_ciphertext_of_another_key(m1: Server) -> None:
    body = {"ciphertext": m1.encrypt(b"value", "c")}
    for path in ("/v1/transit/app/rewrap/other", "/v1/transit/App/rewrap/c"):
        assert m1.refused("POST", path, body)["type"] == "ciphertext-rejected"
