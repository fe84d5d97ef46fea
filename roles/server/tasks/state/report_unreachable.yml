---
# Ansible ends with exit code 4 if a host did not answer, and with 2 if a host failed. So a run that left out a host has not succeeded.
- name: Record the hosts that were left out
  ansible.builtin.set_fact:
    _sso_left_out_table: "{{ lookup('ansible.builtin.template', 'unreachable.txt.j2') if _sso_left_out else '' }}"
  run_once: true
