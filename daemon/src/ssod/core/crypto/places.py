"""The places for which the values in the SSO database are encrypted."""

from ssod.core.crypto.envelope import CiphertextPlace


def config_place(application: str, name: str, field: str) -> CiphertextPlace:
    return CiphertextPlace(application, "config", name, field)


def credential_place(application: str, principal: str, field: str) -> CiphertextPlace:
    return CiphertextPlace(application, "credential", principal, field)
