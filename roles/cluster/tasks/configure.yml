---
- name: Stop the cluster of one member that Debian's packages start
  ansible.builtin.include_tasks: reset.yml
  when: inventory_hostname not in _sso_member_plan.key_holders

- name: Install the program that keeps a removed server out of the cluster, and make Corosync and Pacemaker ask it
  holdfast.sso._cluster_files:
    directories: ["{{ _sso_cluster_guard | dirname }}", /etc/systemd/system/corosync.service.d, /etc/systemd/system/pacemaker.service.d]
    files:
      - path: "{{ _sso_cluster_guard }}"
        content: "{{ lookup('ansible.builtin.file', 'sso-cluster-guard', rstrip=false) }}"
        mode: "0755"
      - path: /etc/systemd/system/sso-cluster-guard.service
        content: "{{ lookup('ansible.builtin.file', 'sso-cluster-guard.service', rstrip=false) }}"
      - path: /etc/systemd/system/pacemaker.service.d/holdfast.conf
        content: "{{ lookup('ansible.builtin.template', 'pacemaker-unit.conf.j2') }}"
      - path: /etc/systemd/system/corosync.service.d/holdfast.conf
        content: "{{ lookup('ansible.builtin.template', 'corosync-unit.conf.j2') }}"

- name: Change the members, one at a time
  ansible.builtin.include_tasks: members/change.yml
  when: _sso_member_plan.steps is truthy

- name: Configure Corosync
  ansible.builtin.template:
    src: corosync.conf.j2
    dest: "{{ _sso_corosync_config }}"
    mode: "0644"
    validate: /usr/sbin/corosync -t -c %s
