---
- name: Check that the cluster could fail over
  run_once: true
  vars:
    _sso_failover: >-
      {{ '_cluster.master.judge_failover' | holdfast.sso._decide(
           obstacles=__sso_failover.member.obstacles, has_changed_members=_sso_member_plan.is_changing | default(false)) }}
  block:
    - name: Wait until every member could take over
      holdfast.sso._cluster_info:
      delegate_to: "{{ inventory_hostname }}"
      register: __sso_failover
      until: _sso_failover.errors is falsy
      retries: "{{ sso_cluster_promotion_timeout | int // 2 }}"
      delay: 2
      failed_when: false  # the report names what is missing

    - name: Warn of the obstacles that do not fail the run
      holdfast.sso._refuse:
        reasons: []
        warnings: "{{ _sso_failover.warnings }}"

    - name: Record what prevents a takeover, with which the report of site.yml fails
      ansible.builtin.set_fact:
        _sso_failover_errors: "{{ _sso_failover.errors }}"
