---
# Gives a rebuilt cluster its master before the role server runs. Without one, a server that must restart would lose its keyring.
- name: Refuse a cluster that cannot manage the master
  ansible.builtin.import_tasks: preflight.yml

- name: Let the cluster choose among the members that have survived
  vars:
    _sso_survivors: "{{ '_cluster.rebuild.list_running_members' | holdfast.sso._decide(members=_sso_members, hostvars=hostvars) }}"
  when: _sso_survivors is truthy and 'id="sso-master-clone"' not in __sso_cluster.stdout
  block:
    - name: Install the resource agent
      ansible.builtin.import_tasks: agent.yml

    - name: Let the cluster choose the master
      holdfast.sso.cluster_configuration:
        xml: "{{ lookup('ansible.builtin.template', 'master.xml.j2') }}"
        nodes: "{{ _sso_survivors }}"
        wait: "{{ sso_cluster_promotion_timeout }}"
      run_once: true
      delegate_to: "{{ _sso_survivors[0] }}"

    - name: Wait until the master acts
      holdfast.sso.server_info:
        caller: "{{ hostvars[_sso_survivors[0]].sso_operator | default(sso_operator) }}"
      run_once: true
      delegate_to: "{{ _sso_survivors[0] }}"
      register: __sso_first_master
      until: "'_checks.failover.master_is_active' | holdfast.sso._decide(environment=__sso_first_master.environment | default(none))"
      retries: "{{ sso_cluster_promotion_timeout | int // 2 }}"
      delay: 1
      failed_when: false  # the survivor may first need its new settings. The role's main tasks report a missing master
