---
- name: Let the cluster choose the master
  holdfast.sso.cluster_configuration:
    xml: "{{ lookup('ansible.builtin.template', 'master.xml.j2') }}"
    owned: "{{ lookup('ansible.builtin.template', 'removal.xml.j2') }}"
    nodes: "{{ _sso_master_cluster.nodes }}"
    wait: "{{ sso_cluster_promotion_timeout }}"
  run_once: true
  delegate_to: "{{ inventory_hostname }}"

- name: Make Pacemaker retry a member that had no agent
  ansible.builtin.command:
    argv: [/usr/sbin/crm_resource, --refresh, --resource, sso-master, --node, "{{ __sso_cluster.stdout_lines[-1] }}"]
  changed_when: true
  when: inventory_hostname in _sso_master_cluster.given_up

- name: Wait until the cluster has made one of its members the master
  holdfast.sso.server_info:
    caller: "{{ sso_operator }}"
  become: true
  run_once: true
  delegate_to: "{{ inventory_hostname }}"
  register: __sso_looked
  until: __sso_looked.environment.master | default('', true) in _sso_members
  retries: "{{ sso_cluster_promotion_timeout }}"
  delay: 1
  ignore_errors: true  # a later task reports why no member is the master
  when: not ansible_check_mode

- name: Refuse to continue without a master
  ansible.builtin.include_tasks: no_master.yml
  when: __sso_looked is failed
