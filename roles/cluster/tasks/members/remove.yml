---
- name: Show the change of the members
  holdfast.sso._report:
    msg: "{{ _sso_leaving.steps | map(attribute='text') or 'delete the files of the old cluster on ' ~ sso_removed_server }}"
  changed_when: ansible_check_mode
  run_once: true

- name: Take the server out of the cluster
  ansible.builtin.include_tasks: members/drop.yml
  vars:
    _sso_member_step: "{{ _sso_leaving.steps[0] }}"
  when: _sso_leaving.steps is truthy and not ansible_check_mode

- name: Make a member that was dropped in its absence forget the cluster
  ansible.builtin.include_tasks:
    file: members/leave.yml
    apply:
      delegate_to: "{{ sso_removed_server }}"
      run_once: true
  when: _sso_leaving.steps is falsy and not ansible_check_mode
