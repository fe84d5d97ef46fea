---
# A part of site.yml, before its report.
- name: Check that every member of the cluster could take over
  hosts: "{{ groups | holdfast.sso.host_pattern('sso_cluster') }}"
  become: true
  strategy: linear
  gather_facts: false
  vars_files: ../vars/connection.yml
  tasks:
    - name: Check that every member could take over
      ansible.builtin.include_role:
        name: holdfast.sso.cluster_master
        tasks_from: failover
      when: not ansible_check_mode and _sso_is_restoring is not defined  # an unfit member must not stop a restore
