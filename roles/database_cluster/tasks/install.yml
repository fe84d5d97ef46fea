---
- name: Install PostgreSQL
  ansible.builtin.include_role:
    name: holdfast.sso.database
    tasks_from: install

- name: Make the directories for our agent and its tools
  ansible.builtin.file:
    path: "{{ item }}"
    state: directory
    owner: root
    group: root
    mode: "0755"
  loop:
    - "{{ _sso_database_agent | dirname }}"
    - "{{ _sso_database_tools }}"
    - /etc/holdfast

- name: Install our agent and its tools
  ansible.builtin.import_tasks: tools.yml

- name: Install the unit that makes a new copy
  ansible.builtin.template:
    src: sso-database-clone.service.j2
    dest: /etc/systemd/system/sso-database-clone.service
    owner: root
    group: root
    mode: "0644"

- name: Make systemd read the unit
  ansible.builtin.systemd_service:
    daemon_reload: true
