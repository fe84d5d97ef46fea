---
# The new key is installed beside the old one. ssod can open its sealed copy with either key. After its restart, it seals with the new one.
# One process makes, encrypts and writes the key. So the plain key is never on the disk, in an argument or in Ansible.
- name: Make the key that seals this server's copy of the keyring
  ansible.builtin.command:
    argv: ["{{ _sso_home }}/bin/ssoctl", sealing, create, --output, "{{ _sso_sealing_key }}", --with-key, "{{ sso_sealing_with_key }}"]
    creates: "{{ _sso_sealing_key }}"
  register: __sso_sealing
