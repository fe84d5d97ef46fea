"""Decides who may do what: the authorizer, roles, revoked certificates, and the switch that disables SSO."""
