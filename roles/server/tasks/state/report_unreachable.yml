---
# Ansible ends with exit code 4 if a host did not answer, and with 2 if a host failed. So a run that left out a host has not succeeded.
- name: Name the hosts that were left out
  holdfast.sso._report:
    msg: "{{ lookup('ansible.builtin.template', 'unreachable.txt.j2') }}"
  run_once: true
  when: _sso_left_out | length > 0
