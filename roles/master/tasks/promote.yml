---
# A promotion, in its order. It runs in an incident, so it gathers no facts, asks nothing, and refuses before it changes anything.
# docs/internals/architecture.md follows it down to the SQL.
- name: Ask the new master, make the plan, and refuse a promotion that cannot work
  ansible.builtin.import_tasks: promote/ask_and_refuse.yml

- name: Do what only a rare promotion needs
  vars:
    _sso_contents:
      - make_standby     # if the new master is a plain server
      - keep_standby     # if it is a standby, and the inventory lists it as a plain server
      - restore_missing  # if a rollback has taken some of its secrets
      - restore_secret   # if it lacks the current secret
      - move             # if a cluster chooses the master
  ansible.builtin.include_tasks: "promote/{{ _sso_preparation }}.yml"
  loop: "{{ _sso_contents | select('in', _sso_promotion.preparations) }}"
  loop_control:
    loop_var: _sso_preparation

- name: Promote
  become: true
  run_once: true
  delegate_to: "{{ _sso_candidate }}"
  module_defaults:
    group/holdfast.sso.sso:
      caller: "{{ _sso_candidate_operator }}"
  block:
    - name: Step down the old master, if it still acts
      ansible.builtin.include_tasks: promote/step_down.yml
      when: _sso_promotion.steps_down

    # This also writes back what the database has lost in a rollback. So ask for it even if the server is the master already.
    - name: Activate the new master
      holdfast.sso.master_server:
        state: active
        # If two promotions start at the same time, only one succeeds.
        expected_epoch: >-
          {{ '_promotion.steps.expected_epoch' | holdfast.sso._decide(
               planned=_sso_promotion.epoch, step_down=__sso_step_down, info=__sso_after_step_down) }}
      register: __sso_activation
      failed_when: false  # the next task reports it, with the present master
      when: not ansible_check_mode or (_sso_promotion.can_predict_activation and __sso_step_down is not changed)

    - name: Stop if the activation has failed
      ansible.builtin.include_tasks: promote/explain_failure.yml
      when: __sso_activation is not skipped and __sso_activation.master is undefined

    - name: Verify that every server works, and report
      ansible.builtin.import_tasks: promote/verify_and_report.yml
