---
- name: Install the resource agent ocf:holdfast:sso-master
  ansible.builtin.copy:
    src: sso-master
    dest: "{{ _sso_agent_directory }}/"
    owner: root
    group: root
    mode: "0755"
    directory_mode: "0755"
