---
# With --limit, all hosts of this run may be new, although the environment exists.
- name: Check which CA the environment has on other hosts
  ansible.builtin.command:
    argv: [sh, -c, "{{ _sso_print_files }}"]
  vars:
    _sso_printed_host: "{{ item }}"
  loop: "{{ _sso_other_hosts }}"
  loop_control:
    break_when: __sso_left_out.stdout | default('') != ''
  delegate_to: "{{ item }}"
  run_once: true
  ignore_unreachable: true
  ignore_errors: true  # otherwise a dead host would end the play
  timeout: 60
  register: __sso_left_out
  check_mode: false
  changed_when: false
  failed_when: false  # if this control node has the CA, missing rights on a host are no reason to stop
