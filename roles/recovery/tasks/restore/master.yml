---
# Runs on all servers. Afterwards there is a master, and the database has all that the ledgers remember.
- name: Enrol the servers that are newer than the restored data
  holdfast.sso._enrolment:
    name: "{{ inventory_hostname }}"
    address: "{{ _sso_host.wanted_addresses.address }}"
    may_become_master: "{{ _sso_host.may_become_master }}"
  delegate_to: "{{ _sso_restore.server }}"

- name: Give the environment a master
  holdfast.sso._restore_database:
    step: activate
  delegate_to: "{{ _sso_restore.server }}"
  run_once: true
  register: {_sso_restored_master: _task.result.master | default('')}

- name: Repair the database
  ansible.builtin.import_tasks: restore/repair.yml

- name: Remove the dead servers that have left the inventory, and revoke their certificates
  holdfast.sso._restore_database:
    step: remove_departed
  delegate_to: "{{ _sso_restored_master }}"
  run_once: true
  register: __sso_removed

- name: Revoke the certificates that they had as clients
  ansible.builtin.include_role:
    name: holdfast.sso.client
    tasks_from: revoke_former
  vars:
    _sso_client_removed: "{{ __sso_removed.servers }}"
    _sso_client_asked: "{{ _sso_restored_master }}"
  when: __sso_removed.servers is truthy

- name: List their certificates as revoked, for PostgreSQL
  ansible.builtin.include_role:
    name: holdfast.sso.pki
    tasks_from: crl
  vars:
    _sso_revoked_certificates: "{{ __sso_removed.revoked }}"
  when: __sso_removed.revoked is truthy

# After the repair, which has taken the withdrawn rights out of the signed rows.
- name: Adopt the rows that are not signed
  ansible.builtin.include_role:
    name: holdfast.sso.server
    tasks_from: rights/adopt
  when: sso_adopt_rights | bool
