---
# Ask only the new master, so that a frozen server does not delay the promotion. After the promotion, tasks/selftest.yml asks the other
# servers too. Check mode promotes nothing, so it asks them here.
- name: Ask the new master for its state
  holdfast.sso.server_info:
    everywhere: "{{ ansible_check_mode }}"
    may_be_down: true
    caller: "{{ _sso_candidate_operator }}"
  become: true
  delegate_to: "{{ _sso_candidate or inventory_hostname }}"  # Ansible reports an empty name even if it skips the task
  run_once: true
  timeout: "{{ '_login.task_timeout' | holdfast.sso._decide(host=_sso_candidate or inventory_hostname, hostvars=hostvars) }}"
  failed_when: false  # a later task reports this together with all other reasons
  register: __sso_candidate_look
  when: _sso_candidate in groups['sso_servers']

- name: Check whether the master answers this plain server
  holdfast.sso.server_info:
    everywhere: true
    caller: "{{ _sso_candidate_operator }}"
  become: true
  delegate_to: "{{ _sso_candidate or inventory_hostname }}"
  run_once: true
  timeout: "{{ '_login.task_timeout' | holdfast.sso._decide(host=_sso_candidate or inventory_hostname, hostvars=hostvars) }}"
  failed_when: false  # then the master counts as lost
  register: __sso_candidate_peers
  when:
    - __sso_candidate_look.server.state | default('') == 'attached' and not ansible_check_mode
    - >-
      ('_preflight.promotion.plan_promotion' | holdfast.sso._decide(
         host=_sso_candidate, groups=groups, look=__sso_candidate_look, topology=sso_topology)).becomes_standby

- name: Decide what the promotion must do
  ansible.builtin.set_fact:
    _sso_promotion: >-
      {{ '_preflight.promotion.plan_promotion' | holdfast.sso._decide(
           host=_sso_candidate, groups=groups, look=_sso_candidate_info, topology=sso_topology, moved=sso_cluster_database_resource | string,
           hostvars=hostvars) }}
  run_once: true
