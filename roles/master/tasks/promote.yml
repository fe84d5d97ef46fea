---
# A promotion runs in an incident. So it gathers no facts, asks nothing, and refuses before it changes anything.
# plugins/plugin_utils/_promotion/plan.py explains the fields of _sso_promotion.
- name: Ask the new master, and refuse a promotion that cannot work
  holdfast.sso._promotion_plan:
  become: true
  run_once: true
  delegate_to: "{{ _sso_candidate }}"
  delegate_facts: true
  register: _sso_promotion

# A standby that has its sealed copy needs none of this.
- name: Prepare the new master, or let the cluster move the master
  ansible.builtin.include_tasks: promote/prepare.yml
  when:
    - _sso_promotion.needs_preparation
    - inventory_hostname == _sso_promotion.preparing_host

- name: Change the master
  become: true
  run_once: true
  delegate_to: "{{ _sso_candidate }}"
  delegate_facts: true
  block:
    # If the old master is slow, refuses or does not answer, the new epoch overrules it. The report shows what happened.
    - name: Step down the old master, if it still acts
      holdfast.sso.master_server:
        state: inactive
        caller: "{{ _sso_promotion.old_operator }}"
      delegate_to: "{{ _sso_promotion.old_master or _sso_candidate }}"
      when: _sso_promotion.steps_down
      timeout: 5
      ignore_unreachable: true
      ignore_errors: true  # noqa: ignore-errors
      register: __sso_step_down
      vars:
        _sso_host_is: optional

    # This also writes back what the database has lost in a rollback. So it runs even if the server is the master already.
    - name: Activate the new master
      holdfast.sso._activate:
        plan: "{{ _sso_promotion }}"
        step_down: "{{ __sso_step_down }}"
      register: __sso_activation

    - name: Let every server encrypt and decrypt, and report
      holdfast.sso._promotion_report:
        plan: "{{ _sso_promotion }}"
        restore: "{{ __sso_restored | default({}) }}"
        step_down: "{{ __sso_step_down }}"
        activation: "{{ __sso_activation }}"
