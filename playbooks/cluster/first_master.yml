---
# A part of site.yml, before the servers run. Only rebuild_cluster.yml sets _sso_lost_members.
- name: Give a rebuilt cluster its master
  hosts: "{{ 'sso_cluster' if _sso_lost_members is defined else '!all' }}"
  become: true
  strategy: linear
  gather_facts: false
  vars_files: ../vars/connection.yml
  tasks:
    - name: Give a rebuilt cluster its master
      ansible.builtin.include_role:
        name: holdfast.sso.cluster_master
        tasks_from: first_master
