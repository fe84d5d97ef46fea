---
- name: Ask one server after the other, until one knows the active master
  holdfast.sso.server_info:
    may_be_down: true
    caller: "{{ hostvars[_sso_asked].sso_operator | default(sso_operator) }}"
  become: true
  delegate_to: "{{ _sso_asked }}"
  delegate_facts: true
  loop: "{{ groups['sso_servers'] | default([]) }}"
  loop_control:
    loop_var: _sso_asked
    break_when: __sso_search.server.state | default('') == 'attached'
  run_once: true
  failed_when: false  # then the next server is asked
  register: __sso_search

- name: Find the active master
  run_once: true
  vars:
    _sso_last_asked: "{{ __sso_search.results | default([]) | last | default({}) }}"
  block:
    - name: Refuse to go on without an active master
      holdfast.sso._refuse:
        reasons: no server of the group sso_servers that answers follows an active master. status.yml shows what to do
      when: _sso_last_asked.server.state | default('') != 'attached'

    - name: Record the active master
      ansible.builtin.set_fact:
        sso_active_master: "{{ _sso_last_asked.server.master }}"
