---
- name: Install PostgreSQL
  ansible.builtin.include_role:
    name: holdfast.sso.database
    tasks_from: install

- name: Install our agent and its tools
  ansible.builtin.import_tasks: tools.yml

- name: Install the unit that makes a new copy
  holdfast.sso._cluster_files:
    files:
      - path: /etc/systemd/system/sso-database-clone.service
        content: "{{ lookup('ansible.builtin.template', 'sso-database-clone.service.j2') }}"
