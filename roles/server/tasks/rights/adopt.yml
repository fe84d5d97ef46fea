---
# Runs on the servers that do not check rights yet. With sso_adopt_rights, and in a recovery, it runs on all servers.
- name: Ask whether rights were ever checked
  holdfast.sso.server_info:
    caller: "{{ sso_operator }}"
  become: true
  register: __sso_rights
  failed_when: false  # the plan names a server that does not answer

- name: Plan the adoption of rights
  ansible.builtin.set_fact:
    _sso_rights_plan: >-
      {{ '_preflight.rights.rights_plan' | holdfast.sso._decide(servers=groups['sso_servers'], hostvars=hostvars, adopt=sso_adopt_rights | bool,
           predict=ansible_check_mode) }}
  run_once: true

- name: Say why the rights stay as they are
  holdfast.sso._report:
    msg: "{{ _sso_rights_plan.obstacle }}"
  run_once: true
  changed_when: _sso_rights_plan.would_change
  failed_when: sso_adopt_rights | bool and not _sso_rights_plan.would_change
  when: _sso_rights_plan.obstacle != ''

- name: Adopt the rights, and switch their check on
  ansible.builtin.include_tasks: rights/switch_on.yml
  when: _sso_rights_plan.obstacle == ''
