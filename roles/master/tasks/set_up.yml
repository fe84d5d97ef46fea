---
- name: Set up the master
  vars:
    _sso_asked_server: "{{ _sso_current_master or _sso_initial_master }}"
    _sso_asked_operator: "{{ hostvars[_sso_asked_server].sso_operator | default(sso_operator) }}"
  block:
    - name: Make the first master of this environment
      holdfast.sso.master_server:
        state: active
        expected_epoch: "{{ __sso_master_plan.epoch }}"
        caller: "{{ _sso_asked_operator }}"
      become: true
      delegate_to: "{{ _sso_asked_server }}"
      run_once: true
      when: _sso_current_master is none

    - name: Make the master secret
      holdfast.sso.master_secret:
        state: present
        caller: "{{ _sso_asked_operator }}"
      become: true
      delegate_to: "{{ _sso_asked_server }}"
      run_once: true
      when: __sso_master_plan.needs_secret

    - name: Decide what remains to do
      ansible.builtin.import_tasks: plan.yml
      vars:
        _sso_must_be_master: true
