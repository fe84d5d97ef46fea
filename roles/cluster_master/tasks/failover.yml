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
      failed_when: false  # the next task reports what is missing

    - name: Refuse to report success unless every member could take over
      holdfast.sso.refuse:
        heading: the hosts are configured, but not every member could take over
        reasons: "{{ _sso_failover.errors }}"
        warnings: "{{ _sso_failover.warnings }}"
