---
# To decide what to restart, look at what is running, not at what this run has changed. So the next run also completes an interrupted one.
- name: Check what runs, and with which configuration
  ansible.builtin.shell: |
    for unit in corosync corosync-qdevice pacemaker; do
      [ "$(systemctl is-enabled $unit.service 2>/dev/null) $(systemctl is-active $unit.service)" = 'enabled active' ] || echo stopped $unit
    done
    [ "$({{ _sso_corosync_fingerprint }})" = "$(cat {{ _sso_corosync_stamp }} 2>/dev/null)" ] || echo outdated
    [ ! {{ _sso_qdevice_database }}/cert9.db -nt /run/corosync-qdevice/corosync-qdevice.pid ] || echo renewed
    systemctl is-active --quiet sso-cluster-guard.service || echo unguarded
    [ ! -e {{ _sso_stray_certificate }} ] || echo stray
  register: __sso_running
  check_mode: false
  changed_when: false

- name: Start Corosync, now and at boot
  ansible.builtin.systemd_service:
    name: corosync.service
    state: started
    enabled: true
    daemon_reload: true
  when: "'stopped corosync' in __sso_running.stdout_lines"

- name: Watch whether this server is removed while it is cut off
  ansible.builtin.systemd_service:
    name: sso-cluster-guard.service
    state: started
    daemon_reload: true
  when: "'unguarded' in __sso_running.stdout_lines and not ansible_check_mode"

# Do this before Corosync drops the device from its configuration. Otherwise the client would end with an error.
- name: Stop this member's client if there is no quorum device any more
  ansible.builtin.systemd_service:
    name: corosync-qdevice.service
    state: stopped
    enabled: false
  when: not _sso_has_quorum_device and 'stopped corosync-qdevice' not in __sso_running.stdout_lines

- name: Make the running members use the new corosync.conf
  when: "'stopped corosync' not in __sso_running.stdout_lines and 'outdated' in __sso_running.stdout_lines"
  block:
    # This notifies all members. If it happens twice, nothing changes the second time.
    - name: Make Corosync read its configuration
      ansible.builtin.command:
        argv: [/usr/sbin/corosync-cfgtool, -R]
      throttle: 1
      changed_when: true

    - name: Record the configuration that it has read
      ansible.builtin.shell: "{{ _sso_corosync_fingerprint }} >{{ _sso_corosync_stamp }}"
      changed_when: true

- name: Start this member's client of the quorum device, now and at boot
  ansible.builtin.systemd_service:
    name: corosync-qdevice.service
    state: started
    enabled: true
  when: _sso_has_quorum_device and 'stopped corosync-qdevice' in __sso_running.stdout_lines

- name: Start Pacemaker, now and at boot
  ansible.builtin.systemd_service:
    name: pacemaker.service
    state: started
    enabled: true
  when: "'stopped pacemaker' in __sso_running.stdout_lines"

- name: Wait until every member sees all of them online, with a quorum
  ansible.builtin.command:
    argv: [/usr/sbin/crm_mon, --one-shot, --output-as=xml]
  register: __sso_formed
  until: _sso_faults | length == 0
  retries: "{{ sso_cluster_start_timeout }}"
  delay: 1
  check_mode: false
  changed_when: false
  failed_when: false  # the next task reports what is missing
  vars: &formed
    _sso_faults: "{{ '_cluster.refusals.membership_errors' | holdfast.sso._decide(name=inventory_hostname, members=_sso_members, status=__sso_formed.stdout) }}"
  when: not (ansible_check_mode and __sso_running.stdout_lines | difference(['unguarded', 'stray']))

- name: Refuse a cluster that is not complete
  holdfast.sso._refuse:
    reasons: "{{ _sso_faults }}"
  vars: *formed
  when: __sso_formed is not skipped

- name: Lock former members out of the quorum device
  ansible.builtin.include_tasks: quorum_authority.yml
  when:
    - _sso_has_quorum_device and not ansible_check_mode
    - "'stray' in _sso_members | map('extract', hostvars, ['__sso_running', 'stdout_lines']) | flatten"

- name: Check that every member has the quorum device's vote
  ansible.builtin.include_tasks: quorum_vote.yml
  when: _sso_has_quorum_device and __sso_formed is not skipped
