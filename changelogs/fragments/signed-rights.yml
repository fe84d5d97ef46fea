---
security_fixes:
  - ssod - write access to the SSO database gives nobody a value or the keyring. Servers sign enrolments, revocations, roles, applications,
    configurations, mappings and grants to units with the master secret. With C(check_rights) in C(ssod.toml), a row without a valid signature
    grants nothing, and neither does a withdrawn right that is put back. The tables get the column C(signature) (schema 0012).
minor_changes:
  - ssod - a rotation also re-encrypts the signatures. It takes up to twice as long if each configuration or mapping has only one value.
  - ssoctl - C(ssoctl rights check) lists the rows that fail the check, and C(ssoctl rights adopt) signs them (C(POST /v1/rights/adopt)).
  - ssod - the status, the status page, C(ssoctl check-health), the audit log, the metrics C(ssod_rights_checked) and C(ssod_rows_rejected), and the
    alert and event C(SsoRowsRejected) report rejected rows.
  - ssoctl - C(ssoctl servers enrol) and C(ssoctl servers list) warn if an enrolment is not signed. Enrol a new server on a server that has the keyring.
