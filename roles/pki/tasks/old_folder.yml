---
# For status.yml. It asks only the hosts in _sso_asked_hosts, and never fails: the status matters most when something is broken.
- name: Compare the control node's folder with the hosts
  run_once: true
  block:
    - name: Read the CA and the history of the backups on a few hosts
      holdfast.sso._host_trust:
        only_files: true
      loop: "{{ _sso_asked_hosts }}"
      delegate_to: "{{ item }}"
      ignore_unreachable: true
      ignore_errors: true  # otherwise a host that Ansible cannot even try would end the play
      register: __sso_sampled
      vars:
        _sso_host_is: optional

    - name: Check whether the control node's folder is old
      holdfast.sso._control_node:
        sampled: "{{ __sso_sampled.results }}"
      register: __sso_folder
      failed_when: false  # a damaged file of the folder must not hide the status
      ignore_errors: true  # and neither must a variable that cannot be evaluated
