---
- name: Refuse to migrate the SSO database if the other servers run another version
  holdfast.sso.refuse:
    reasons: >-
      this version of the collection needs a newer SSO database than the environment has, and a server that is added changes nothing for
      the others: bring them to this version with site.yml first, or add the server with the version that they run
  run_once: true
  when: __sso_migration is changed  # noqa: no-handler
