---
- name: Check how this member is connected to the quorum device
  ansible.builtin.command:
    argv: [/usr/sbin/corosync-qdevice-tool, -sv]
  register: __sso_vote
  check_mode: false
  changed_when: false
  failed_when: false  # the client ends if it does not trust the device, and the next task starts it

# The client reads the host, the timeouts and the certificate of the quorum device only when it starts. All members are online now, so they
# keep their quorum while the device's vote is missing.
- name: Restart this member's client if the host, the timeouts or the certificate of the quorum device have changed
  ansible.builtin.systemd_service:
    name: corosync-qdevice.service
    state: restarted
  throttle: 1
  when: >-
    ('renewed' in __sso_running.stdout_lines and 'stopped corosync-qdevice' not in __sso_running.stdout_lines)
    or __sso_vote.stdout is not search('QNetd host:\\s+' ~ _sso_quorum_device_address | regex_escape ~ ':')
    or __sso_vote.stdout is not search('\nHB interval:\\s+' ~ (_sso_qdevice_timeout | int * 0.8) | int ~ 'ms\nVQ')

- name: Wait for the quorum device's vote
  ansible.builtin.command:
    argv: [/usr/sbin/corosync-qdevice-tool, -s]
  register: __sso_vote
  until: __sso_vote.stdout is search('State:\\s+Connected')
  retries: 15
  delay: 1
  check_mode: false
  changed_when: false
  failed_when: false  # the next task reports this, with an explanation

- name: Refuse to continue without the quorum device's vote
  holdfast.sso._refuse:
    reasons: >-
      {{ inventory_hostname }} is not connected to the quorum device {{ _sso_quorum_devices[0] }} ({{ _sso_quorum_device_address }}, TCP port 5403):
      see corosync-qdevice-tool -sv there, and that the entry point quorum_device of this role has run
  when: __sso_vote.stdout is not search('State:\\s+Connected')
