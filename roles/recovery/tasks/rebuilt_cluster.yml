---
# Runs on all servers. The last member's copy of the database may have been behind, so it counts as a restored one.
- name: Wait until a member of the new cluster acts as the master
  holdfast.sso._cluster_master_info:
  delegate_to: "{{ groups['sso_cluster'][0] }}"
  run_once: true
  register:
    __sso_mastered: _task.result
    _sso_restored_master: _task.result.master | default('')
  until: __sso_mastered.is_active
  retries: 90
  delay: 1

- name: Repair the database
  ansible.builtin.import_tasks: restore/repair.yml
  when: __sso_mastered.servers | map(attribute='name') | intersect(_sso_lost_members) is truthy  # a later run must not undo a restore

- name: Remove the lost members, and revoke their certificates
  holdfast.sso.server:
    name: "{{ item }}"
    state: removed
    caller: "{{ _sso_restored_operator }}"
  loop: "{{ _sso_lost_members }}"
  delegate_to: "{{ _sso_restored_master }}"
  run_once: true
  register: __sso_departed

- name: Revoke the certificates that they had as clients
  ansible.builtin.include_role:
    name: holdfast.sso.client
    tasks_from: revoke_former
  vars:
    _sso_client_removed: "{{ __sso_departed.results | map(attribute='server') }}"
    _sso_client_asked: "{{ _sso_restored_master }}"

- name: List their certificates as revoked, for PostgreSQL
  ansible.builtin.include_role:
    name: holdfast.sso.pki
    tasks_from: crl
  vars:
    _sso_revoked_certificates: "{{ __sso_departed.results | map(attribute='server.revoked') | flatten }}"
  when: sso_database_engine == 'postgresql' and _sso_revoked_certificates | length > 0

- name: Record that the rebuild is complete
  ansible.builtin.file:
    path: /etc/corosync/holdfast-rebuild
    state: absent
  when: "'sso_cluster' in group_names"
