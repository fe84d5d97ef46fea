---
# Lets one host join Corosync. The tasks after this start Pacemaker there.
- name: Add a member
  run_once: true
  delegate_to: "{{ _sso_member_step.asked }}"
  block:
    # Pacemaker would take a new PostgreSQL for a primary, and give up on a missing agent. Each role lifts its own bans when the host is ready.
    - name: Keep the resources away from the new member
      holdfast.sso.cluster_configuration:
        xml: |
          <configuration><constraints>
          {% for name in _sso_member_step.banned %}
            <rsc_location id="{{ name }}-on-{{ _sso_member_step.member }}" rsc="{{ name }}" node="{{ _sso_member_step.member }}"
                          score="-INFINITY" resource-discovery="never"/>
          {% endfor %}
          </constraints></configuration>

    - name: Let the cluster fence the new member
      holdfast.sso._cluster_fencing:

    - name: Give the new member the configuration of the running cluster
      ansible.builtin.copy:
        content: "{{ _sso_member_step.config }}"
        dest: "{{ _sso_corosync_config }}"
        mode: "0644"
        validate: /usr/sbin/corosync -t -c %s
      delegate_to: "{{ _sso_member_step.member }}"

    # Alone, it has no quorum. It must run before the others know it, because Pacemaker fences a member that it has never seen.
    - name: Start Corosync on the new member
      ansible.builtin.systemd_service:
        name: corosync.service
        state: "{{ 'started' if _sso_member_step.has_joined else 'restarted' }}"
        enabled: true
        daemon_reload: true
      delegate_to: "{{ _sso_member_step.member }}"

    - name: Tell the other members
      ansible.builtin.import_tasks: members/nodes.yml

    - name: Wait until the new member has joined
      holdfast.sso._cluster_info:
      register: __sso_joining
      until: _sso_member_step.member in __sso_joining.member.joined
      retries: "{{ sso_cluster_start_timeout | int // 2 }}"
      delay: 1
      failed_when: false  # the next task reports this, with an explanation

    - name: Refuse to go on without the new member
      holdfast.sso._refuse:
        reasons: >-
          {{ _sso_member_step.member }} has not joined the cluster: see journalctl -u corosync there, and that UDP port 5405 is open between the
          members. Then run this again
      when: _sso_member_step.member not in __sso_joining.member.joined
