---
# Takes one member out of the cluster. Its fence device goes last, because it shows the next run that work is left.
- name: Drop a member
  run_once: true
  delegate_to: "{{ _sso_member_step.asked }}"
  block:
    - name: Move the master and the database away
      ansible.builtin.import_tasks: members/move_away.yml
      when: _sso_member_step.moved is truthy

    - name: Stop the cluster on the member
      ansible.builtin.import_tasks: members/stop.yml
      delegate_to: "{{ _sso_member_step.member }}"
      when: _sso_member_step.answers

    - name: Note that the member keeps its certificate for the quorum device
      ansible.builtin.copy:
        content: ""
        dest: "{{ _sso_stray_certificate }}"
        mode: "0644"
      delegate_to: "{{ item }}"
      loop: "{{ _sso_member_step.others }}"
      when: _sso_member_step.has_device and not _sso_member_step.answers

    - name: Tell the other members
      ansible.builtin.import_tasks: members/nodes.yml

    # crm_node of Pacemaker 2.1 does not wait for an answer, and a busy member can miss its request.
    - name: Make Pacemaker forget the member
      ansible.builtin.shell: |
        name={{ _sso_member_step.member | quote }}
        for attempt in $(seq 200); do
          /usr/sbin/crm_node --force --remove "$name" && sleep 0.2 && known=$(/usr/sbin/crm_node --list) || exit
          case $known in *" $name "*) ;; *) exit 0 ;; esac
        done
        echo "Pacemaker still lists $name: see crm_node --list, then run this again" >&2
        exit 1
      timeout: "{{ _sso_member_step.task_seconds }}"
      changed_when: true

    - name: Make PostgreSQL forget the member
      ansible.builtin.include_role:
        name: holdfast.sso.database_cluster
        tasks_from: drop_member
        apply:
          delegate_to: "{{ _sso_remaining.name }}"
      loop: "{{ _sso_member_step.databases.values() }}"
      loop_control:
        loop_var: _sso_remaining
        label: "{{ _sso_remaining.name }}"

    - name: Make the member forget the cluster
      ansible.builtin.include_tasks:
        file: members/leave.yml
        apply:
          delegate_to: "{{ _sso_member_step.member }}"
      when: _sso_member_step.answers

    - name: Remove the fence device and the constraints of the member
      holdfast.sso.cluster_configuration:
        xml: |
          <configuration>
            <resources><primitive id="sso-fence-{{ _sso_member_step.member }}"/></resources>
            <constraints>{% for name in _sso_member_step.locations %}<rsc_location id="{{ name }}"/>{% endfor %}</constraints>
          </configuration>
        state: absent
        wait: 120
