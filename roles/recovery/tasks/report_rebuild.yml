---
# Runs on all servers, so that it knows which ones the run has left out.
- name: Report the rebuild
  holdfast.sso._report:
    msg: "{{ lookup('ansible.builtin.template', 'rebuild.txt.j2') }}"
  run_once: true
