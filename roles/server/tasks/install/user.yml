---
- name: Make ssod's user and the group of SSO administrators, with the operator in it
  ansible.builtin.command:
    argv:
      - systemd-sysusers
      - --inline
      - "g {{ _sso_administrators_group }} -"
      - 'u {{ _sso_user }} - "Holdfast SSO server" {{ _sso_state }}'
      - "m {{ _sso_user }} {{ _sso_user }}"  # a user that exists already may have another primary group
      - "m {{ sso_operator }} {{ _sso_administrators_group }}"
  register: __sso_sysusers
  # systemd-sysusers prints only what it creates.
  changed_when: __sso_sysusers.stderr | default('') | length > 0
