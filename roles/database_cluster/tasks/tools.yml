---
- name: Install our agent and its tools
  ansible.builtin.copy:
    src: "{{ item | basename }}"
    dest: "{{ item }}"
    owner: root
    group: root
    mode: "0755"
  loop:
    - "{{ _sso_database_agent }}"
    - "{{ _sso_database_rejoin }}"
    - "{{ _sso_database_pair }}"
    - "{{ _sso_database_settings_tool }}"
