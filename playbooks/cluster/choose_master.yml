---
# A part of site.yml, after the servers have started. Only rebuild_cluster.yml sets _sso_lost_members.
- name: Let the cluster choose the master
  hosts: "{{ 'sso_cluster:sso_servers' if _sso_lost_members is defined else groups | holdfast.sso.host_pattern('sso_cluster') }}"
  become: true
  strategy: linear
  gather_facts: false
  any_errors_fatal: "{{ _sso_lost_members is defined }}"  # the plain servers must not complete a rebuild alone
  vars_files: ../vars/connection.yml
  tasks:
    - name: Let the cluster choose the master
      ansible.builtin.include_role:
        name: holdfast.sso.cluster_master
      when:
        - "'sso_cluster' in group_names"
        - not (ansible_check_mode and _sso_member_plan.steps | default([]))  # then the cluster still has its old members

    - name: Repair the database of a rebuilt cluster, and remove the lost members
      ansible.builtin.include_role:
        name: holdfast.sso.recovery
        tasks_from: rebuilt_cluster
      when: _sso_lost_members is defined
