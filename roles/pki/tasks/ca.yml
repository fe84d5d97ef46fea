---
# _sso_made_ca is the name of the CA's files: ca, or ca-new for the next one.
- name: Make the CA, if there is none
  holdfast.sso.ca:
    act: make
    pki_dir: "{{ _sso_pki_dir }}"
    name: "{{ _sso_made_ca | default(_sso_ca_issuer) }}"
    environment: "{{ sso_environment }}"
    days: "{{ sso_ca_days }}"
    replace_expired: "{{ sso_ca_rotate | default('', true) == 'now' }}"
  run_once: true
  register: __sso_made_ca

- name: Announce the new CA
  ansible.builtin.debug:
    msg: >-
      A CA WAS MADE: {{ __sso_made_ca.certificate }}, with its key {{ __sso_made_ca.key }}. Keep a copy of {{ _sso_control_dir }}, and share it with
      everybody who runs these playbooks (docs/operations/control-node.md)
  run_once: true
  # This is not a handler, because people must read it even if the run is interrupted later.
  when: __sso_made_ca is changed and not ansible_check_mode # noqa: no-handler
