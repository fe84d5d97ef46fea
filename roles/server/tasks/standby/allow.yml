---
- name: Let ssod become the master
  ansible.builtin.lineinfile:
    path: "{{ _sso_config }}"
    regexp: '^\s*may_become_master\s*='
    insertafter: '^\[server\]'
    line: may_become_master = true
    validate: "{{ _sso_ssoctl }} check %s"
  become: true
