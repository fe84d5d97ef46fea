---
- name: Enrol this server as soon as it answers and reaches the database
  holdfast.sso.server:
    name: "{{ inventory_hostname }}"
    address: "{{ sso_address }}"
    may_become_master: "{{ _sso_may_become_master }}"
    caller: "{{ sso_operator }}"
  become: true
  register: __sso_enrolled
  until: __sso_enrolled is success
  retries: "{{ 0 if ansible_check_mode else 15 }}"
  delay: 1
