---
# Also asks servers that are not part of this run. A new environment has nobody to ask.
- name: Find a server that has the keyring
  holdfast.sso.server_info:
    may_be_down: true
    caller: "{{ hostvars[item].sso_operator | default(sso_operator) }}"
  become: true
  delegate_to: "{{ item }}"
  loop: "{{ _sso_possible_signers }}"
  loop_control:
    break_when: "'_model.signers.can_sign' | holdfast.sso._decide(info=__sso_asked)"
  run_once: true
  failed_when: false  # then the next server is asked
  register: __sso_asked
