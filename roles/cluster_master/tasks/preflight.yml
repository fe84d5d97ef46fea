---
- name: Ask the cluster for its state and its name of this host
  ansible.builtin.shell: /usr/sbin/crm_mon --one-shot --output-as=xml && /usr/sbin/crm_node --name
  register: __sso_cluster
  check_mode: false
  changed_when: false
  # In check mode on clean hosts, the cluster does not exist yet.
  failed_when: __sso_cluster.rc | default(2) != 0 and not ansible_check_mode

- name: Refuse a cluster that cannot manage the master, and list every reason
  holdfast.sso._cluster_master_plan:
  register: _sso_master_cluster
