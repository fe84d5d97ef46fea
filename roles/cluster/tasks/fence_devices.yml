---
# Every member asks, because any member may have to power off the others. Pass the parameters on standard input, as Pacemaker does, so
# that no list of processes shows them.
- name: Ask the other members' fence devices for their state
  ansible.builtin.command:
    argv: [timeout, "60", "/usr/sbin/{{ hostvars[item].sso_fence_agent }}"]
    stdin: >-
      {{ '_cluster.fencing.fence_status_input' | holdfast.sso._decide(parameters=hostvars[item].sso_fence_parameters | holdfast.sso.as_dict, member=item) }}
  loop: "{{ _sso_members | difference([inventory_hostname]) | sort }}"
  register: __sso_devices
  check_mode: false
  changed_when: false
  failed_when: false  # the next task reports all failures together
  no_log: true

- name: Refuse a member that cannot be powered off
  holdfast.sso._refuse:
    reasons: "{{ _sso_devices.errors }}"
  run_once: true
  vars: &devices
    _sso_devices: "{{ '_cluster.refusals.judge_fence_devices' | holdfast.sso._decide(hosts=ansible_play_hosts, hostvars=hostvars) }}"

- name: Name the parameters that fence agents ignore
  holdfast.sso._report:
    msg: "{{ _sso_devices.ignored }}"
  vars: *devices
  run_once: true
  when: _sso_devices.ignored | length > 0
