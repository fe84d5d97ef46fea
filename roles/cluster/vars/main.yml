---
_sso_members: "{{ groups['sso_cluster'] | default([]) | sort }}"
_sso_quorum_devices: "{{ groups['sso_quorum_device'] | default([]) }}"
_sso_has_quorum_device: "{{ _sso_quorum_devices | length > 0 }}"
_sso_corosync_config: /etc/corosync/corosync.conf
# The line that marks our corosync.conf. The modules look for it.
_sso_corosync_marker: "# A cluster of holdfast.sso."
_sso_authkey: /etc/corosync/authkey
# The checksum of the configuration that Corosync was started with, or has last reloaded.
_sso_corosync_stamp: /run/holdfast-corosync.sha256
_sso_corosync_fingerprint: sha256sum {{ _sso_corosync_config }}
_sso_qdevice_database: /etc/corosync/qdevice/net/nssdb
_sso_cluster_packages: >-
  {{ _sso_os.cluster_packages + (['corosync-qdevice'] if _sso_has_quorum_device else [])
     + sso_fence_packages | default('_cluster.fencing.fence_packages' | holdfast.sso._decide(
          agents=_sso_fence_agents, bundles=_sso_os.fence_bundles)) | holdfast.sso.as_list }}

_sso_token_retransmits: 10

# Every member must be able to fence all others, so it needs the agents of all.
_sso_fence_agents: "{{ _sso_members | map('extract', hostvars, 'sso_fence_agent') | map('default', '', true) | select | unique | sort }}"
_sso_absent_programs: "{{ (['corosync', 'pacemakerd', 'cibadmin'] + _sso_fence_agents) | difference(__sso_programs.stdout_lines) }}"

_sso_qdevice_timeout: "{{ (sso_cluster_token | int * 1.25) | int }}"
_sso_quorum_device_address: >-
  {{ '_cluster.members.link_address' | holdfast.sso._decide(name=_sso_quorum_devices[0], hostvars=hostvars) if _sso_has_quorum_device else '' }}

# This contains passwords, so it must not be an option of a task.
_sso_fencing_xml: "{{ lookup('ansible.builtin.template', 'fencing.xml.j2') }}"
_sso_properties:
  stonith-enabled: "true"
  # A fenced member reboots and joins the cluster again. A member outside the cluster has no quorum, so it cannot fence the others.
  stonith-action: reboot
  # Fence one member at a time. Otherwise a member can be fenced while it fences another one. The other one then stays off, and the
  # cluster runs nothing until this fencing times out.
  concurrent-fencing: "false"
  no-quorum-policy: stop
  # Without this delay, Pacemaker reads its configuration while its own updates about the lost member are still being written. It notices
  # that, and sleeps for one second, once or twice (do_pe_invoke_callback). With the delay, the vote of the quorum device also arrives
  # before Pacemaker decides.
  transition-delay: 200ms
  # A member that loses the quorum cancels monitors and stops resources. With Pacemaker's limit of two actions for each core, a stop can
  # overtake its cancellation. Pacemaker then waits 80 s for that, and admits no returning member meanwhile.
  node-action-limit: "32"

_sso_cluster_questions: >-
  {{ '_cluster.addresses.plan_cluster_questions' | holdfast.sso._decide(
       members=_sso_members, devices=_sso_quorum_devices, hostvars=hostvars, floating=sso_cluster_address | default('', true),
       checks_ports=sso_check_ports | default(true) | bool) }}
_sso_survey: "{{ __sso_listed_members.results + __sso_unlisted_members.results }}"
_sso_cluster_errors: >-
  {{ '_cluster.refusals.preflight_errors' | holdfast.sso._decide(
       members=_sso_members, quorum_devices=_sso_quorum_devices, reached=ansible_play_hosts, results=_sso_survey, hostvars=hostvars,
       name=sso_cluster_name | string, token=sso_cluster_token | int, token_retransmits=_sso_token_retransmits,
       properties=sso_cluster_properties | holdfast.sso.as_dict, clock_tolerance=sso_cluster_clock_tolerance | int, config=_sso_corosync_config)
     + '_cluster.addresses.cluster_errors' | holdfast.sso._decide(
         members=_sso_members, devices=_sso_quorum_devices, hostvars=hostvars, results=_sso_survey,
         floating=sso_cluster_address | default('', true), interface=sso_cluster_interface | default('', true)) }}
_sso_cluster_guard: /usr/local/lib/holdfast/sso-cluster-guard
# While this file exists, a host that is no member any more has a valid certificate for the quorum device.
_sso_stray_certificate: /etc/corosync/holdfast-stray-certificate
