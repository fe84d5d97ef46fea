---
- name: Activate the new master
  become: true
  delegate_to: "{{ _sso_candidate }}"
  run_once: true
  when: not (ansible_check_mode and (_sso_promotion.needs_restore or _sso_promotion.needs_restart or __sso_stepped_down is changed))
  block:
    # Another run may have stepped it down, or its answer was lost.
    - name: Check whether the old master has stepped down after all
      holdfast.sso.server_info:
        caller: "{{ _sso_candidate_operator }}"
      register: __sso_before_activation
      when: _sso_promotion.old_master_acts and __sso_stepped_down is not changed

    - name: Activate the new master
      holdfast.sso.master_server:
        state: active
        # If two promotions start at the same time, only one succeeds.
        expected_epoch: >-
          {{ '_master.promotion_steps.expected_epoch' | holdfast.sso._decide(
               planned=_sso_promotion.epoch, step_down=__sso_stepped_down, info=__sso_before_activation) }}
        caller: "{{ _sso_candidate_operator }}"
      register: __sso_promoted
      failed_when: false  # the next tasks report it, with the present master

    - name: Ask who the master is now
      holdfast.sso.server_info:
        caller: "{{ _sso_candidate_operator }}"
      register: __sso_after_activation
      failed_when: false  # then the next task has only the first error
      when: __sso_promoted.master is undefined

    - name: Report that the activation has failed
      holdfast.sso.refuse:
        heading: "{{ _sso_candidate }} does not act as the master"
        reasons: >-
          {{ '_master.promotion_steps.activation_errors' | holdfast.sso._decide(
               host=_sso_candidate, plan=_sso_promotion, activation=__sso_promoted, info=__sso_after_activation) }}
      when: __sso_promoted.master is undefined

- name: Record the time of the activation
  ansible.builtin.import_tasks: record_step.yml
  vars:
    _sso_step: "made {{ _sso_candidate }} the master"
    _sso_step_result: "{{ 'would be done' if ansible_check_mode else 'epoch ' ~ __sso_promoted.master.epoch }}"
