---
- name: Make the directory of our resource agents
  ansible.builtin.file:
    path: "{{ _sso_agent_directory }}"
    state: directory
    owner: root
    group: root
    mode: "0755"

- name: Install the resource agent ocf:holdfast:sso-master
  ansible.builtin.copy:
    src: sso-master
    dest: "{{ _sso_agent_directory }}/sso-master"
    owner: root
    group: root
    mode: "0755"
