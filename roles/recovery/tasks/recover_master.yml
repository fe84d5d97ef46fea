---
# Runs on all servers, after they have started. The first one gets the master secret before the enrolments, because it must sign them.
- name: Restore the master secret on the first server
  holdfast.sso._recover:
    step: give_secret
  delegate_to: "{{ _sso_recovery.master }}"
  run_once: true
  register: {_sso_restored_master: _task.result.master | default('')}

- name: Enrol the servers
  holdfast.sso._enrolment:
    name: "{{ inventory_hostname }}"
    address: "{{ _sso_host.wanted_addresses.address }}"
    may_become_master: "{{ _sso_host.may_become_master }}"
  delegate_to: "{{ _sso_restored_master }}"

- name: Make the first server the master, and list the rights that are not signed
  holdfast.sso._recover:
    step: activate
  delegate_to: "{{ _sso_restored_master }}"
  run_once: true
  register: __sso_activated

- name: List the old servers' certificates as revoked, for PostgreSQL
  ansible.builtin.include_role:
    name: holdfast.sso.pki
    tasks_from: crl
  vars:
    _sso_revoked_certificates: "{{ __sso_activated.revoked }}"
  when: __sso_activated.revoked is truthy

# A client with a newer value than the recovered one keeps it, until a person decides.
- name: Record that the database is repaired
  ansible.builtin.import_tasks: restore/repair.yml

- name: Back up the master secret here
  ansible.builtin.include_role:
    name: holdfast.sso.master
    tasks_from: backup
