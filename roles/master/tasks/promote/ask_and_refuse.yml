---
# Changes nothing. Its result is the plan, _sso_promotion. The event listener uses it too, before it asks a person.
- name: Refuse a play whose hosts do not run together
  holdfast.sso._require_lockstep:
  run_once: true

- name: Ask the new master, and refuse a promotion that cannot work
  become: true
  run_once: true
  delegate_to: "{{ _sso_candidate or inventory_hostname }}"  # Ansible reports an empty name even if it skips the task
  module_defaults:
    group/holdfast.sso.sso:
      caller: "{{ _sso_candidate_operator }}"
  block:
    # Ask only the new master, so that a frozen server does not delay the promotion. The test at the end asks the other servers too.
    # Check mode has no such test, so it asks them here.
    - name: Ask the new master for its state
      holdfast.sso.server_info:
        everywhere: "{{ ansible_check_mode }}"
        may_be_down: true
      timeout: "{{ _sso_candidate_timeout }}"
      failed_when: false  # the refusal lists this together with all other reasons
      register: __sso_candidate_info
      when: _sso_candidate in groups['sso_servers']

    - name: Decide what the promotion must do
      ansible.builtin.set_fact:
        _sso_promotion: "{{ _sso_present_plan }}"
        _sso_promotion_began: "{{ now().timestamp() }}"
        # The results of the steps that the plan may leave out. An earlier promotion in this run may have set them.
        _sso_chosen_backup: {}
        __sso_cluster_state: {}
        __sso_cluster_member: {}
        __sso_dry_run: {}
        __sso_restored: {}
        __sso_step_down: {}
        __sso_after_step_down: {}

    - name: Ask what else the plan depends on
      vars:
        _sso_contents:
          - ask_peers        # if the new master is a plain server, and may get the keyring from the old one
          - choose_backup    # if it may need a secret from a backup
          - ask_cluster      # if a cluster chooses the master
          - test_activation  # unless the activation is the first change. It then refuses by itself, with the same reasons
      ansible.builtin.include_tasks: "promote/{{ _sso_question }}.yml"
      loop: "{{ _sso_contents | select('in', _sso_promotion.questions) }}"
      loop_control:
        loop_var: _sso_question

    - name: Refuse the promotion, and list every reason
      holdfast.sso.refuse:
        heading: the promotion was refused, and nothing was changed
        reasons: >-
          {{ '_promotion.plan.list_refusals' | holdfast.sso._decide(
               request=_sso_promotion_request, hostvars=hostvars, dry_run=__sso_dry_run, cluster_state=__sso_cluster_state,
               cluster_member=__sso_cluster_member, backup=_sso_chosen_backup, backup_dir=_sso_backup_dir) }}
