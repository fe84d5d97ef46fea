---
# The key stays the same, so the sealed copy still opens.
- name: Make the sealing independent of Secure Boot's lists
  ansible.builtin.command:
    argv: "{{ [_sso_home ~ '/bin/ssoctl', 'sealing', 'unbind'] + _sso_sealing_wanted | select('search', '[.]cred$') | list }}"
  register: __sso_unbound
  changed_when: __sso_unbound.stdout != ''
