---
- name: Check whether the master answers this plain server
  holdfast.sso.server_info:
    everywhere: true
  timeout: "{{ _sso_candidate_timeout }}"
  failed_when: false  # then the master counts as lost
  register: __sso_candidate_peers

- name: Use this answer in place of the first one
  ansible.builtin.set_fact:
    __sso_candidate_info: "{{ __sso_candidate_peers }}"
  when: __sso_candidate_peers.server is defined

- name: Decide again what the promotion must do
  ansible.builtin.set_fact:
    _sso_promotion: "{{ _sso_present_plan }}"
