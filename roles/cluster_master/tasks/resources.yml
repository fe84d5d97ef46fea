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

- name: Ask the members for the reason
  holdfast.sso.server_info:
    caller: "{{ sso_operator }}"
  become: true
  register: __sso_member
  ignore_errors: true  # the next task names members that do not answer
  when: __sso_looked is failed

- name: Refuse to continue without a master
  holdfast.sso._refuse:
    heading: >-
      the cluster has made none of its members the master within {{ sso_cluster_promotion_timeout | int }} s. See crm_mon --one-shot and
      journalctl -u pacemaker. The reasons are what the members say
    reasons: "{{ '_cluster.master.describe_members' | holdfast.sso._decide(hosts=ansible_play_hosts_all, hostvars=hostvars) }}"
  run_once: true
  when: __sso_looked is failed
