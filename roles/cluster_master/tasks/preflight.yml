---
- name: Ask the cluster for its state and its name of this host
  ansible.builtin.shell: /usr/sbin/crm_mon --one-shot --output-as=xml && /usr/sbin/crm_node --name
  register: __sso_cluster
  check_mode: false
  changed_when: false
  # In check mode on clean hosts, the cluster does not exist yet.
  failed_when: __sso_cluster.rc | default(2) != 0 and not ansible_check_mode

- name: Decide whether the cluster can manage the master
  ansible.builtin.set_fact:
    _sso_master_cluster: >-
      {{ '_cluster.master.plan_master' | holdfast.sso._decide(
           name=inventory_hostname, members=_sso_members, hostvars=hostvars, address=sso_cluster_address | default('', true),
           followed=sso_cluster_database_resource | string if sso_topology == 'database_cluster' else '', check_mode=ansible_check_mode) }}

- name: Refuse a cluster that cannot manage the master, and list every reason
  holdfast.sso._refuse:
    reasons: "{{ _sso_master_cluster.errors }}"

- name: Warn that this cluster fences nobody
  holdfast.sso._report:
    msg: >-
      Fencing is off in this cluster. A split can leave it with two databases, and then with two masters. Configure fencing, then
      set stonith-enabled to true, or fencing-enabled from Pacemaker 3.0.2 on
  run_once: true
  when: _sso_master_cluster.is_formed and not _sso_master_cluster.fences
