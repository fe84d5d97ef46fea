---
bugfixes:
  - cluster role - form a cluster whose members are listed by name, if ``/etc/hosts`` maps each host's own name to 127.0.1.1.
  - cluster and database_cluster roles - refuse a new address that the members cannot use, such as an ssh alias in ``ansible_host``, before any
    change. The refusal names the variable to set.
  - database_cluster role - put ``sso_database_member_address`` into the certificate of PostgreSQL. If it differed from ``ansible_host``, no member
    could get a copy.
