---
- name: Install the program that does the work of our agent
  ansible.builtin.template:
    src: sso-database-tool.j2
    dest: "{{ _sso_database_tool }}"
    owner: root
    group: root
    mode: "0755"
    validate: /usr/bin/python3 %s --help
  diff: false  # each module is one long line

- name: Install our agent
  ansible.builtin.copy:
    src: sso-database
    dest: "{{ _sso_database_agent }}"
    owner: root
    group: root
    mode: "0755"
