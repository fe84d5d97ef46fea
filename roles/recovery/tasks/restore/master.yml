---
# Runs on all servers. Afterwards there is a master, and the database has all that the ledgers remember.
- name: Enrol the servers that are newer than the restored data
  ansible.builtin.include_role:
    name: holdfast.sso.server
    tasks_from: enrol
  vars:
    _sso_signer: "{{ _sso_restore.server }}"

- name: Give the environment a master
  run_once: true
  delegate_to: "{{ _sso_restore.server }}"
  vars:
    _sso_caller: "{{ hostvars[_sso_restore.server].sso_operator | default(sso_operator) }}"
  block:
    - name: Make this server the master
      holdfast.sso.master_server:
        state: active
        caller: "{{ _sso_caller }}"
      when: sso_topology == 'standby_promotion'

    - name: Let the cluster retry the promotions that have failed without the database
      ansible.builtin.command:
        argv: [/usr/sbin/crm_resource, --cleanup, --resource, sso-master-clone]
      changed_when: false
      when: sso_topology != 'standby_promotion'

    - name: Wait until the master acts
      holdfast.sso.server_info:
        caller: "{{ _sso_caller }}"
      register: __sso_mastered
      until: "'_checks.failover.master_is_active' | holdfast.sso._decide(environment=__sso_mastered.environment | default(none))"
      retries: 90
      delay: 1

    - name: Record the master
      ansible.builtin.set_fact:
        _sso_restored_master: "{{ __sso_mastered.environment.master }}"

- name: Repair the database
  ansible.builtin.import_tasks: restore/repair.yml

- name: Remove the servers that have left the inventory
  run_once: true
  delegate_to: "{{ _sso_restored_master }}"
  when: _sso_departed | length > 0
  block:
    - name: Check whether they are dead
      holdfast.sso.server_info:
        everywhere: true
        caller: "{{ _sso_restored_operator }}"
      register: __sso_departing

    # site.yml names a server that is alive.
    - name: Remove the dead servers, and revoke their certificates
      holdfast.sso.server:
        name: "{{ item }}"
        state: removed
        caller: "{{ _sso_restored_operator }}"
      loop: "{{ _sso_departed | difference(__sso_departing.everywhere.servers | selectattr('answers') | map(attribute='name')) | sort }}"
      register: __sso_departed

- name: Revoke the certificates that they had as clients
  ansible.builtin.include_role:
    name: holdfast.sso.client
    tasks_from: revoke_former
  vars:
    _sso_client_removed: "{{ __sso_departed.results | map(attribute='server') }}"
    _sso_client_asked: "{{ _sso_restored_master }}"
  when: __sso_departed.results | default([]) is truthy

- name: List their certificates as revoked, for PostgreSQL
  ansible.builtin.include_role:
    name: holdfast.sso.pki
    tasks_from: crl
  vars:
    _sso_revoked_certificates: "{{ __sso_departed.results | default([]) | map(attribute='server.revoked') | flatten }}"
  when: sso_database_engine == 'postgresql' and _sso_revoked_certificates | length > 0

# After the repair, which has taken the withdrawn rights out of the signed rows.
- name: Adopt the rows that are not signed
  ansible.builtin.include_role:
    name: holdfast.sso.server
    tasks_from: rights/adopt
  when: _sso_adopts
