---
# Only a server with the keyring can sign an enrolment. A new environment has none: it signs its enrolments when it makes its master secret.
# enrol/find_signer.yml runs first.
- name: Enrol this server through one that has the keyring
  holdfast.sso.server:
    name: "{{ inventory_hostname }}"
    address: "{{ sso_address }}"
    may_become_master: "{{ _sso_may_become_master }}"
    caller: "{{ hostvars[_sso_signer].sso_operator | default(sso_operator) }}"
  become: true
  delegate_to: "{{ _sso_signer }}"
  vars:
    _sso_last_asked: "{{ __sso_asked.results | default([]) | last | default({}) }}"
    _sso_signer: "{{ _sso_last_asked.item | default(inventory_hostname) }}"
  when: "'_model.signers.can_sign' | holdfast.sso._decide(info=_sso_last_asked)"
