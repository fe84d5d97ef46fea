---
minor_changes:
  - server, pki - the roles read a host in one task, and include only the tasks that have work. C(site.yml) refuses wrong variables of any
    server before it changes a host, and prints each reason once.
  - The shipped inventories cause no warnings.
