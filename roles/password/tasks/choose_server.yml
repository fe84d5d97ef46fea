---
# If there is none, the next step refuses to continue.
- name: Find the first SSO server that can write
  holdfast.sso._password_step:
    step: ask
  become: true
  delegate_to: "{{ _sso_password_host }}"
  delegate_facts: true
  loop: "{{ groups['sso_servers'] }}"
  loop_control:
    loop_var: _sso_password_host
    break_when: __sso_password_servers.can_write | default(false)
  register: __sso_password_servers
