---
- name: Find the first SSO server that can write
  holdfast.sso.server_info:
    may_be_down: true
  become: true
  delegate_to: "{{ _sso_password_host }}"
  loop: "{{ groups['sso_servers'] }}"
  loop_control:
    loop_var: _sso_password_host
    break_when: "'_store.password.server_problem' | holdfast.sso._decide(result=__sso_password_servers) is falsy"
  vars:
    # A team's playbook may run this role, without playbooks/vars/connection.yml.
    ansible_ssh_timeout: >-
      {{ '_ansible.login.ssh_timeout' | holdfast.sso._decide(
           host_is='optional' if groups['sso_servers'] | length > 1 else 'needed', host=inventory_hostname, short_name=inventory_hostname_short,
           hostvars=hostvars) }}
  timeout: "{{ '_ansible.login.task_timeout' | holdfast.sso._decide(host=_sso_password_host, hostvars=hostvars) }}"
  failed_when: false  # the next task reports it
  register: __sso_password_servers

- name: Refuse to continue without an SSO server
  holdfast.sso._refuse:
    heading: "no SSO server can write, and {{ _sso_password_unfinished if _sso_password_claim else 'nothing was changed' }}"
    reasons: "{{ '_store.password.server_errors' | holdfast.sso._decide(results=__sso_password_servers.results) }}"
