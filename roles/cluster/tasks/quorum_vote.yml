---
- name: Lock former members out of the quorum device
  ansible.builtin.include_tasks: quorum_authority.yml
  when:
    - __sso_formed.has_stray_certificate
    - not ansible_check_mode

- name: Check how this member is connected to the quorum device
  holdfast.sso._cluster_check:
    part: client
  register: __sso_quorum_client

# The client reads the host, the timeouts and the certificate of the quorum device only when it starts, and ends if it does not trust the
# device. All members are online now, so they keep their quorum while the device's vote is missing.
- name: Restart this member's client if the host, the timeouts or the certificate of the quorum device have changed
  ansible.builtin.systemd_service:
    name: corosync-qdevice.service
    state: restarted
  throttle: 1
  when: __sso_quorum_client.needs_restart

- name: Wait for the quorum device's vote
  holdfast.sso._cluster_check:
    part: vote
  retries: 30
  delay: 1
