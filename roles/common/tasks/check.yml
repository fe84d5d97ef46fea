---
# Runs on all hosts of a play, before anything is changed. A host that does not answer is left out of the rest of the run.
# The survey sets _sso_host and _sso_os. plugins/plugin_utils/_model/host.py explains the fields of the first, and vars/ has the second.
- name: Survey the hosts
  holdfast.sso._survey:
  register: __sso_info
  vars:
    _sso_host_is: "{{ 'wanted' if ansible_play_hosts_all | length > 1 else 'needed' }}"

# With --limit, all hosts of the run may be new, although the environment exists.
- name: Ask the hosts that this play leaves out, if the run needs their answer
  holdfast.sso._survey:
    scope: outside
  delegate_to: "{{ item }}"
  delegate_facts: true
  loop: "{{ _sso_hosts_of_environment | reject('in', ansible_play_hosts_all) }}"
  loop_control:
    break_when: __sso_others.is_enough | default(true)
  run_once: true
  register: __sso_others
  vars:
    _sso_host_is: wanted

- name: Refuse what cannot work, and plan the run
  holdfast.sso._plan:
    others: "{{ __sso_others.results | default([]) }}"
    heading: "{{ _sso_refusal_heading }}"
  run_once: true
  register: _sso_plan

- name: Test each new address from the hosts that would use it
  ansible.builtin.include_tasks: addresses.yml
  when: _sso_plan.address_proofs is truthy
