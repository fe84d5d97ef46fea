---
- name: Remove what opens the backup from the host
  ansible.builtin.file:
    path: "{{ _sso_credentials_on_host }}"
    state: absent
  changed_when: false

- name: Remove the scratch place
  ansible.builtin.file:
    path: "{{ _sso_scratch }}"
    state: absent
  changed_when: false
