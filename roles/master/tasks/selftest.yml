---
- name: Let every server that answers encrypt and decrypt a test value
  holdfast.sso.server_info:
    everywhere: true
    selftest: true
    caller: "{{ _sso_candidate_operator }}"
  become: true
  delegate_to: "{{ _sso_candidate }}"
  run_once: true
  timeout: "{{ '_login.task_timeout' | holdfast.sso._decide(host=_sso_candidate, hostvars=hostvars) }}"
  register: __sso_proof
  failed_when: false  # the report shows all servers, and then fails if one of them failed
  when: not ansible_check_mode

- name: Record the time of the test
  ansible.builtin.import_tasks: record_step.yml
  vars:
    _sso_step: encrypted and decrypted
    _sso_now: "{{ __sso_candidate_look | default({}) | holdfast.sso.server_states(proof=__sso_proof) }}"
    _sso_step_result: >-
      {{ 'would be tried' if ansible_check_mode
         else 'on ' ~ _sso_now.proved | length ~ ' of ' ~ _sso_now.answering | length ~ ' servers' }}
