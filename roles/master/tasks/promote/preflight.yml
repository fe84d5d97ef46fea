---
- name: Ask the cluster for its state, its name of the candidate, and its time
  ansible.builtin.shell: |
    /usr/sbin/crm_mon --one-shot --output-as=xml && date --utc --date '+10 minutes' '+%Y-%m-%d %H:%M:%SZ' && /usr/sbin/crm_node --name
  delegate_to: "{{ _sso_candidate or inventory_hostname }}"
  run_once: true
  register: __sso_cluster
  check_mode: false
  changed_when: false
  failed_when: false  # a later task reports this together with all other reasons
  when: _sso_is_cluster and _sso_promotion.answers

- name: Ask the cluster what would prevent a move
  holdfast.sso._cluster_info:
  delegate_to: "{{ _sso_candidate or inventory_hostname }}"
  run_once: true
  register: __sso_movable
  when: _sso_is_cluster and _sso_promotion.answers and _sso_candidate in groups['sso_cluster'] | default([])

- name: Test the activation without carrying it out
  holdfast.sso.master_server:
    state: active
    # If the master secret must be restored first, test the promotion as if that were done already.
    after_restore: "{{ _sso_promotion.needs_restore }}"
    caller: "{{ _sso_candidate_operator }}"
  check_mode: true
  become: true
  delegate_to: "{{ _sso_candidate or inventory_hostname }}"
  run_once: true
  register: __sso_dry_run
  changed_when: false
  # The next task reports these conditions together with its own.
  failed_when: __sso_dry_run is failed and __sso_dry_run.problem is not defined
  when:
    - _sso_promotion.answers
    - not _sso_promotion.is_done
    # A cluster decides by itself whether it can promote the server.
    - not _sso_is_cluster or _sso_promotion.needs_restore

- name: Refuse the promotion, and list every reason
  holdfast.sso.refuse:
    heading: the promotion was refused, and nothing was changed
    reasons: >-
      {{ _sso_candidate | holdfast.sso.promotion_errors(
           groups=groups, look=_sso_candidate_info, trial=__sso_dry_run, topology=sso_topology, database=sso_database_engine | default('postgresql'),
           moved=sso_cluster_database_resource, cluster=__sso_cluster.stdout | default(''), restore=_sso_restore_errors,
           hostvars=hostvars, is_left_out=_sso_candidate not in ansible_play_hosts_all,
           obstacles=[] if _sso_promotion.is_done else __sso_movable.member.obstacles | default([]),
           expected_epoch=sso_expected_epoch | int if sso_expected_epoch is defined and sso_expected_epoch is not none else none) }}
  vars:
    _sso_restore_errors: >-
      {{ '_master.restore.candidate_errors' | holdfast.sso._decide(
           host=_sso_candidate, key_id=_sso_promotion.key_id, backup=_sso_chosen_backup, directory=_sso_backup_dir) }}
  run_once: true

- name: Record the time of the checks
  ansible.builtin.import_tasks: record_step.yml
  vars:
    _sso_step: "checked {{ _sso_candidate }}"
    _sso_step_result: "{{ 'it is the master already' if _sso_promotion.is_done else 'it can be the master' }}"
