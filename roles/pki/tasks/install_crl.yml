---
- name: Install the list of revoked certificates, once there is one
  ansible.builtin.copy:
    content: "{{ _sso_crl_content }}"
    dest: "{{ sso_certificate_directory }}/revoked.crl"
    owner: root
    group: root
    mode: "0644"
  notify: sso certificate changed
