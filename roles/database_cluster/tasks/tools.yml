---
- name: Install our agent, and the program that does its work
  holdfast.sso._cluster_files:
    directories: ["{{ _sso_database_agent | dirname }}", "{{ _sso_database_tools }}", /etc/holdfast]
    files:
      - path: "{{ _sso_database_tool }}"
        content: "{{ lookup('ansible.builtin.template', 'sso-database-tool.j2') }}"
        mode: "0755"
        validate: /usr/bin/python3 %s --help
        shows_diff: false  # each module is one long line
      - path: "{{ _sso_database_agent }}"
        content: "{{ lookup('ansible.builtin.file', 'sso-database', rstrip=false) }}"
        mode: "0755"
