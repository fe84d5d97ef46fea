---
# Gives a rebuilt cluster its master before the role server runs. Without one, a server that must restart would lose its keyring.
- name: Refuse a cluster that cannot manage the master
  ansible.builtin.import_tasks: preflight.yml

- name: Let the cluster choose among the members that have survived
  when: _sso_master_cluster.first_nodes is truthy
  block:
    - name: Install the resource agent
      ansible.builtin.import_tasks: agent.yml

    - name: Let the cluster choose the master
      holdfast.sso.cluster_configuration:
        xml: "{{ lookup('ansible.builtin.template', 'master.xml.j2') }}"
        nodes: "{{ _sso_master_cluster.first_nodes }}"
        wait: "{{ sso_cluster_promotion_timeout }}"
      run_once: true
      delegate_to: "{{ _sso_master_cluster.first_nodes[0] }}"

    - name: Wait until the master acts
      holdfast.sso._cluster_master_info:
      run_once: true
      delegate_to: "{{ _sso_master_cluster.first_nodes[0] }}"
      register: __sso_first_master
      until: __sso_first_master.is_active
      retries: "{{ sso_cluster_promotion_timeout | int // 2 }}"
      delay: 1
      failed_when: false  # the survivor may first need its new settings. The role's main tasks report a missing master
