"""Decides who may do what: the authorizer, its policy, roles, revoked certificates, and the switch that disables SSO."""
