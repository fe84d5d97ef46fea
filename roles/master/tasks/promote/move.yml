---
# The cluster gets a preference for the new master. The preference is removed after the move, so that it does not affect the next failover.
- name: Let the cluster promote the new master
  when: not (ansible_check_mode or _sso_promotion.is_done)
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
      register: __sso_after_move
      until: __sso_after_move.server.mastership | default('') == 'active'
      retries: 10
      delay: 1
  rescue:
    - name: Ask the cluster for the reason
      ansible.builtin.command:
        argv: [/usr/sbin/crm_mon, --one-shot, --inactive, --failcounts]
      register: __sso_cluster_report
      changed_when: false

    - name: Refuse to report success
      holdfast.sso._refuse:
        heading: the cluster has not made {{ _sso_candidate }} the master within {{ sso_cluster_promotion_timeout | int }} s
        reasons: "{{ ['the cluster reports:'] + __sso_cluster_report.stdout_lines + [__sso_move.msg | default('')] }}"
  always:
    - name: Remove the preference
      holdfast.sso.cluster_configuration:
        xml: "{{ _sso_preference }}"
        state: absent
        wait: 0
      changed_when: false

- name: Remove the preference that an interrupted run has left
  holdfast.sso.cluster_configuration:
    xml: "{{ lookup('ansible.builtin.template', 'preference.xml.j2') }}"
    state: absent
    wait: 0
  when: _sso_promotion.is_done and _sso_promotion.cluster.is_moving
