---
# The cluster gets a preference for the new master. The preference is removed after the move, so that it does not affect the next failover.
- name: Let the cluster promote the new master
  delegate_to: "{{ _sso_candidate }}"
  run_once: true
  when: not ansible_check_mode
  vars:
    # The preference expires by itself, in case this run is interrupted and cannot remove it.
    _sso_preference: "{{ lookup('ansible.builtin.template', 'preference.xml.j2') }}"
  block:
    # `crm_resource --move` does the same, but does not work if the cluster's configuration has an older schema.
    - name: Tell the cluster to move the master
      holdfast.sso.cluster_configuration:
        xml: "{{ _sso_preference }}"
        wait: "{{ sso_cluster_promotion_timeout | int }}"
      register: __sso_move

    - name: Check that the new master acts
      holdfast.sso.server_info:
        caller: "{{ _sso_candidate_operator }}"
      become: true
      register: __sso_moved
      until: (__sso_moved.server | default({})).mastership | default('') == 'active'
      retries: 10
      delay: 1
  rescue:
    - name: Ask the cluster for the reason
      ansible.builtin.command:
        argv: [/usr/sbin/crm_mon, --one-shot, --inactive, --failcounts]
      register: __sso_why_not
      changed_when: false

    - name: Refuse to report success
      holdfast.sso.refuse:
        heading: the cluster has not made {{ _sso_candidate }} the master within {{ sso_cluster_promotion_timeout | int }} s
        reasons: "{{ ['the cluster reports:'] + __sso_why_not.stdout_lines + [__sso_move.msg | default('')] }}"
  always:
    - name: Remove the preference
      holdfast.sso.cluster_configuration:
        xml: "{{ _sso_preference }}"
        state: absent
        wait: 0
      changed_when: false

- name: Record the time of the move
  ansible.builtin.import_tasks: record_step.yml
  vars:
    _sso_step: "the cluster moved {{ _sso_promotion.resource }}"
    _sso_step_result: >-
      {{ 'would be done' if ansible_check_mode
         else 'epoch ' ~ __sso_moved.server.epoch ~ (', the master with the database' if sso_topology == 'database_cluster' else '') }}
