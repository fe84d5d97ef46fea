---
- name: Check where PostgreSQL would listen
  holdfast.sso._address_proof:
    listeners:
      - variable: sso_database_listen
        hosts: "{{ sso_database_listen | split(',') | map('trim') }}"
        address: "{{ (sso_database_host | default('', true) or ansible_host | default(inventory_hostname)) | trim('[]') }}"
        has_remote_users: "{{ _sso_server_names | difference([inventory_hostname]) is truthy }}"
  register: __sso_database_listener

- name: Refuse to listen where the SSO servers would not reach PostgreSQL
  holdfast.sso._refuse:
    reasons: "{{ __sso_database_listener.problems }}"
