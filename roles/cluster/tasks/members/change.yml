---
- name: Drop the members that the inventory no longer has
  ansible.builtin.include_tasks: members/drop.yml
  loop: "{{ _sso_member_plan.steps | selectattr('action', 'eq', 'drop') }}"
  loop_control: &step
    loop_var: _sso_member_step
    label: "{{ _sso_member_step.text }}"

- name: Add the new members
  ansible.builtin.include_tasks: members/add.yml
  loop: "{{ _sso_member_plan.steps | selectattr('action', 'eq', 'add') }}"
  loop_control: *step
