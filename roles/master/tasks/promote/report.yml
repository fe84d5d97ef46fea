---
- name: Report
  ansible.builtin.debug:
    msg: "{{ _sso_table if _sso_output_is_yaml else _sso_table.splitlines() }}"
  vars:
    _sso_table: "{{ lookup('ansible.builtin.template', 'promotion.txt.j2') }}"
  run_once: true

- name: Fail if a server that answers cannot encrypt and decrypt
  holdfast.sso.refuse:
    heading: "{{ _sso_candidate }} is the master, but these servers do not encrypt and decrypt. See `systemctl status ssod` there"
    reasons: >-
      {{ ([] if __sso_proof.server is defined else [_sso_candidate ~ ': ' ~ __sso_proof.msg])
         + (__sso_candidate_look | holdfast.sso.server_states(proof=__sso_proof)).unproved }}
  run_once: true
  when: not ansible_check_mode
