---
- name: Say that this host would get a certificate
  ansible.builtin.debug:
    msg: "{{ inventory_hostname }} would get a private key, a certificate and the CA, in {{ sso_certificate_directory }}"
  changed_when: true
