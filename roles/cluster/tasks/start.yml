---
- name: Start Corosync, now and at boot
  ansible.builtin.systemd_service:
    name: corosync.service
    state: started
    enabled: true
    daemon_reload: true
  when: __sso_units.starts_corosync

- name: Watch whether this server is removed while it is cut off
  ansible.builtin.systemd_service:
    name: sso-cluster-guard.service
    state: started
    daemon_reload: true
  when: __sso_units.starts_guard

# Do this before Corosync drops the device from its configuration. Otherwise the client would end with an error.
- name: Stop this member's client if there is no quorum device any more
  ansible.builtin.systemd_service:
    name: corosync-qdevice.service
    state: stopped
    enabled: false
  when: __sso_units.stops_client

# This notifies all members. If it happens twice, nothing changes the second time.
- name: Make Corosync read its configuration
  ansible.builtin.command:
    argv: [/usr/sbin/corosync-cfgtool, -R]
  throttle: 1
  changed_when: true
  when: __sso_units.reloads_corosync

- name: Record the configuration that it has read
  ansible.builtin.shell: "{{ _sso_corosync_fingerprint }} >{{ _sso_corosync_stamp }}"
  changed_when: true
  when: __sso_units.reloads_corosync

- name: Start this member's client of the quorum device, now and at boot
  ansible.builtin.systemd_service:
    name: corosync-qdevice.service
    state: started
    enabled: true
  when: __sso_units.starts_client

- name: Start Pacemaker, now and at boot
  ansible.builtin.systemd_service:
    name: pacemaker.service
    state: started
    enabled: true
  when: __sso_units.starts_pacemaker
