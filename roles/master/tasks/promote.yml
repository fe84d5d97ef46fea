---
# This runs in an incident: it has few tasks, gathers no facts, asks nothing, and refuses before it changes anything.
- name: Refuse a play whose hosts do not run together
  holdfast.sso._require_lockstep:
  run_once: true

- name: Record the time
  ansible.builtin.import_tasks: record_step.yml
  vars:
    _sso_step: start

- name: Ask the new master for its state
  ansible.builtin.import_tasks: promote/ask_candidate.yml

- name: Choose a backup, in case the new master lacks a secret
  ansible.builtin.import_tasks: restore/choose_backup.yml
  vars:
    _sso_wanted_key_id: "{{ _sso_promotion.missing_key_ids | first | default(_sso_promotion.key_id) }}"

- name: Refuse a promotion that cannot work
  ansible.builtin.import_tasks: promote/preflight.yml

- name: Make a plain server a standby
  ansible.builtin.include_tasks: promote/make_standby.yml
  when: _sso_promotion.becomes_standby

# An interrupted site.yml may have written ssod.toml for a plain server, and the new master would stop at its next start.
- name: Keep a standby that the inventory lists as a plain server
  ansible.builtin.include_role:
    name: holdfast.sso.server
    tasks_from: standby/allow
    apply:
      delegate_to: "{{ _sso_candidate }}"
      run_once: true
  when: not (_sso_promotion.is_listed or _sso_promotion.needs_restart or _sso_is_cluster)

- name: Give the new master the secrets that a rollback has taken
  ansible.builtin.include_tasks: promote/restore_missing.yml
  when: _sso_promotion.missing_key_ids is truthy and not (ansible_check_mode and _sso_promotion.needs_restart)

- name: Promote
  when: not _sso_promotion.is_done
  block:
    # Do this before the old master steps down. If the backup cannot be decrypted, the old master stays.
    - name: Give the new master the master secret
      ansible.builtin.include_tasks: promote/restore_secret.yml
      when: _sso_promotion.needs_restore and not _sso_promotion.becomes_standby

    - name: Step down the old master
      ansible.builtin.import_tasks: promote/step_down.yml
      when: not _sso_is_cluster

    - name: Activate the new master
      ansible.builtin.include_tasks: promote/activate.yml
      when: not _sso_is_cluster

    - name: Let the cluster promote the new master
      ansible.builtin.include_tasks: promote/move.yml
      when: _sso_is_cluster

    - name: Check that the other servers have the master secret
      ansible.builtin.import_tasks: promote/notify_servers.yml

- name: Remove the preference that an interrupted run has left
  holdfast.sso.cluster_configuration:
    xml: "{{ lookup('ansible.builtin.template', 'preference.xml.j2') }}"
    state: absent
    wait: 0
  delegate_to: "{{ _sso_candidate }}"
  run_once: true
  when: _sso_promotion.is_done and 'moving' in __sso_movable.member.obstacles | default([]) | map(attribute='kind')

# An activation also repairs the database, unless a cluster has asked for it. So ask for one even if the server is the master already.
- name: Write back what the database has lost in a rollback
  holdfast.sso.master_server:
    state: active
    expected_epoch: "{{ _sso_promotion.epoch }}"
    caller: "{{ _sso_candidate_operator }}"
  become: true
  delegate_to: "{{ _sso_candidate }}"
  run_once: true
  register: __sso_repaired
  when: _sso_promotion.is_done or (_sso_is_cluster and not ansible_check_mode)

- name: Prove that every server works
  ansible.builtin.import_tasks: selftest.yml

- name: Report
  ansible.builtin.import_tasks: promote/report.yml
