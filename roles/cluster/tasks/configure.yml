---
# Debian's packages start a cluster of one member. Preflight has checked that it has no resources.
- name: Stop the cluster of one member that Debian's packages start
  when: inventory_hostname not in _sso_member_plan.key_holders
  block:
    - name: Stop it
      ansible.builtin.systemd_service:
        name: "{{ item }}.service"
        state: stopped
      loop: [pacemaker, corosync]

    - name: Remove its state
      ansible.builtin.command:
        argv: [find, /var/lib/pacemaker/cib, /var/lib/pacemaker/pengine, -type, f, -print, -delete]
      register: __sso_removed
      changed_when: __sso_removed.stdout != ''

- name: Make the directories for our program and for additions to the units
  ansible.builtin.file:
    path: "{{ item }}"
    state: directory
    owner: root
    group: root
    mode: "0755"
  loop: ["{{ _sso_cluster_guard | dirname }}", /etc/systemd/system/corosync.service.d, /etc/systemd/system/pacemaker.service.d]

- name: Install the program that keeps a removed server out of the cluster
  ansible.builtin.copy:
    src: sso-cluster-guard
    dest: "{{ _sso_cluster_guard | dirname }}/"
    mode: "0755"

- name: Install its unit
  ansible.builtin.copy:
    src: sso-cluster-guard.service
    dest: /etc/systemd/system/
    mode: "0644"

- name: Make Pacemaker ask that program at boot
  ansible.builtin.copy:
    content: |
      # Managed by Ansible.
      [Service]
      ExecCondition=/bin/sh -c '[ ! -x {{ _sso_cluster_guard }} ] || {{ _sso_cluster_guard }} --may-start'
    dest: /etc/systemd/system/pacemaker.service.d/holdfast.conf
    mode: "0644"

- name: Make Corosync ask that program, and record the configuration that it was started with
  ansible.builtin.copy:
    content: |
      # Managed by Ansible. Stores the checksum of corosync.conf at each start, so that the role can see whether Corosync uses the present
      # file.
      [Unit]
      After=ssod.service
      Wants=sso-cluster-guard.service
      [Service]
      ExecStartPre=+/bin/sh -c '[ ! -x {{ _sso_cluster_guard }} ] || {{ _sso_cluster_guard }}'
      ExecStartPre=+/bin/sh -c '{{ _sso_corosync_fingerprint }} >{{ _sso_corosync_stamp }}'
    dest: /etc/systemd/system/corosync.service.d/holdfast.conf
    mode: "0644"

- name: Change the members, one at a time
  ansible.builtin.include_tasks: "members/{{ _sso_member_step.action }}.yml"
  loop: "{{ _sso_member_plan.steps }}"
  loop_control:
    loop_var: _sso_member_step
    label: "{{ _sso_member_step.text }}"

- name: Configure Corosync
  ansible.builtin.template:
    src: corosync.conf.j2
    dest: "{{ _sso_corosync_config }}"
    mode: "0644"
    validate: /usr/sbin/corosync -t -c %s
