---
- name: Activate the new master
  holdfast.sso.master_server:
    state: active
    # Activate only if the epoch is still the one that was checked. If two promotions start at the same time, only one succeeds.
    expected_epoch: "{{ __sso_stepped_down.master.epoch | default(_sso_promotion.epoch) }}"
    caller: "{{ _sso_candidate_operator }}"
  become: true
  delegate_to: "{{ _sso_candidate }}"
  run_once: true
  register: __sso_promoted
  when: not (ansible_check_mode and (_sso_promotion.needs_restore or __sso_stepped_down is changed))

- name: Record the time of the activation
  ansible.builtin.import_tasks: record_step.yml
  vars:
    _sso_step: "made {{ _sso_candidate }} the master"
    _sso_step_result: "{{ 'would be done' if ansible_check_mode else 'epoch ' ~ __sso_promoted.master.epoch }}"
