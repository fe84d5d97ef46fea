---
- name: Make the directories of ssod
  ansible.builtin.file:
    path: "{{ item.dest }}"
    state: directory
    owner: "{{ item.owner }}"
    group: "{{ item.group }}"
    mode: "{{ item.mode }}"
  loop: "{{ _sso_installation.directories }}"
  loop_control:
    label: "{{ item.dest }}"
