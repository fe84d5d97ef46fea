---
# Every member asks, because any member may have to power off the others. Pass the parameters on standard input, as Pacemaker does, so
# that no list of processes shows them.
- name: Ask the other members' fence devices for their state
  ansible.builtin.command:
    argv: [timeout, "60", "/usr/sbin/{{ hostvars[item].sso_fence_agent }}"]
    stdin: "{{ hostvars[item].sso_fence_parameters | holdfast.sso.as_dict | holdfast.sso.fence_status_input(item) }}"
  loop: "{{ _sso_members | difference([inventory_hostname]) | sort }}"
  register: __sso_devices
  check_mode: false
  changed_when: false
  failed_when: false  # the next task reports all failures together
  no_log: true

- name: Refuse a member that cannot be powered off
  holdfast.sso.refuse:
    reasons: "{{ _sso_faults }}"
  run_once: true
  vars:
    _sso_faults: "{{ lookup('ansible.builtin.template', 'fence_faults.j2') | default('', true) | split('\n') | map('trim') | select | list }}"

- name: Name the parameters that fence agents ignore
  ansible.builtin.debug:
    msg: "{{ _sso_ignored }}"
  run_once: true
  when: _sso_ignored | length > 0
  vars:
    _sso_ignored: "{{ lookup('ansible.builtin.template', 'fence_ignored.j2') | default('', true) | split('\n') | select | unique | list }}"
