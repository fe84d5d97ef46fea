---
- name: Refuse what cannot work
  holdfast.sso.refuse:
    reasons: "{{ _sso_database_faults }}"
  vars:
    _sso_database_faults: "{{ _sso_checks | rejectattr('holds') | map(attribute='else') | list }}"
    _sso_checks:
      - holds: "{{ sso_database_engine == 'postgresql' }}"
        else: >-
          sso_database_engine is "{{ sso_database_engine }}", yet {{ inventory_hostname }} is in group sso_database: take the
          host out of the group, or remove sso_database_engine
      - holds: "{{ _sso_server_names | length > 0 }}"
        else: "group sso_servers is empty: PostgreSQL lets in only the SSO servers that the inventory names"
