---
- name: Refuse what cannot work
  holdfast.sso._refuse:
    reasons: "{{ '_database.refusals.host_errors' | holdfast.sso._decide(name=inventory_hostname, engine=sso_database_engine, servers=_sso_server_names) }}"
