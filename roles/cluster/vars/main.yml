---
_sso_members: "{{ groups['sso_cluster'] | default([]) | sort }}"
_sso_quorum_devices: "{{ groups['sso_quorum_device'] | default([]) }}"
_sso_has_quorum_device: "{{ _sso_quorum_devices | length > 0 }}"
_sso_corosync_config: /etc/corosync/corosync.conf
_sso_authkey: /etc/corosync/authkey
# The checksum of the configuration that Corosync was started with, or has last reloaded.
_sso_corosync_stamp: /run/holdfast-corosync.sha256
_sso_corosync_fingerprint: sha256sum {{ _sso_corosync_config }}
_sso_qdevice_database: /etc/corosync/qdevice/net/nssdb
_sso_cluster_guard: /usr/local/lib/holdfast/sso-cluster-guard
# While this file exists, a host that is no member any more has a valid certificate for the quorum device.
_sso_stray_certificate: /etc/corosync/holdfast-stray-certificate

_sso_token_retransmits: 10
_sso_qdevice_timeout: "{{ (sso_cluster_token | int * 1.25) | int }}"

_sso_properties:
  stonith-enabled: "true"
  # A fenced member reboots and joins the cluster again. A member outside the cluster has no quorum, so it cannot fence the others.
  stonith-action: reboot
  # Fence one member at a time. Otherwise a member can be fenced while it fences another one. The other one then stays off, and the
  # cluster runs nothing until this fencing times out.
  # Pacemaker 3.0 calls this property deprecated, but obeys it, and has no successor for it. `batch-limit: 1` would make a promotion wait
  # for every other action, such as the start of a fence device that does not answer.
  concurrent-fencing: "false"
  no-quorum-policy: stop
  # Without this delay, Pacemaker reads its configuration while its own updates about the lost member are still being written. It notices
  # that, and sleeps for one second, once or twice (do_pe_invoke_callback). With the delay, the vote of the quorum device also arrives
  # before Pacemaker decides.
  transition-delay: 200ms
  # A member that loses the quorum cancels monitors and stops resources. With Pacemaker's limit of two actions for each core, a stop can
  # overtake its cancellation. Pacemaker then waits 80 s for that, and admits no returning member meanwhile.
  node-action-limit: "32"
