---
- name: Make the key that seals the keyring
  holdfast.sso._ssod_sealing:
    provider: "{{ sso_sealing_provider }}"
    with_key: "{{ sso_sealing_with_key }}"
    token: "{{ lookup('ansible.builtin.template', 'token.toml.j2') if sso_sealing_provider == 'pkcs11' else omit }}"
    pin_file: "{{ sso_sealing_pin_file | default(omit, true) }}"
  register: __sso_sealed
