---
- name: Refuse a cluster that cannot manage the master
  ansible.builtin.import_tasks: preflight.yml

- name: Install the resource agent
  ansible.builtin.import_tasks: agent.yml

- name: Add the resources to the cluster
  ansible.builtin.import_tasks: resources.yml
  when: _sso_master_cluster.is_formed  # check mode has formed no cluster on clean hosts
