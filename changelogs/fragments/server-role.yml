---
minor_changes:
  - server, pki - the roles read a host in one task, and include only the tasks that have work. C(site.yml) refuses wrong variables of any
    server before it changes a host, and prints each reason once.
  - The shipped inventories cause no warnings.
  - C(GET /v1/status) has C(database.schema_fits). With it, a run of C(site.yml) that changes nothing does not start C(ssoctl database migrate).
  - Any variable of the roles may refer to facts of its host. The playbooks read facts only if a variable needs them.
