---
# The last play of site.yml and status.yml. It connects to hosts only with sso_strict.
- name: Report
  hosts: >-
    {{ groups | holdfast.sso.host_pattern(
         'sso_servers', 'sso_database', 'sso_quorum_device', 'sso_monitoring', *([] if _sso_leaves_clients_out | default(false) else ['sso_clients'])) }}
  become: true
  strategy: linear
  gather_facts: false
  vars_files: ../vars/connection.yml
  tasks:
    - name: Report, and with sso_strict, fail if something needs attention
      ansible.builtin.import_role:
        name: holdfast.sso.master
        tasks_from: report
        public: false
