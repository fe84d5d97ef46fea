---
# Access to Pacemaker would show the passwords of the fence devices. So ssoctl gets only the result of the check, through a socket.
- name: Install the resource agent ocf:holdfast:sso-master, and the check of the cluster
  holdfast.sso._cluster_files:
    directories: ["{{ _sso_agent_directory }}", "{{ _sso_check_program | dirname }}"]
    files:
      - path: "{{ _sso_agent_directory }}/sso-master"
        content: "{{ lookup('ansible.builtin.file', 'sso-master', rstrip=false) }}"
        mode: "0755"
      - path: "{{ _sso_check_program }}"
        content: "{{ lookup('ansible.builtin.file', role_path ~ '/../../plugins/module_utils/_pacemaker/failover.py', rstrip=false) }}"
      - path: /etc/systemd/system/sso-cluster-check.socket
        content: "{{ lookup('ansible.builtin.file', 'sso-cluster-check.socket', rstrip=false) }}"
      - path: /etc/systemd/system/sso-cluster-check@.service
        content: "{{ lookup('ansible.builtin.file', 'sso-cluster-check@.service', rstrip=false) }}"
  register: __sso_agent_files

- name: Offer the check to ssoctl, now and at boot
  ansible.builtin.systemd_service:
    name: sso-cluster-check.socket
    state: started
    enabled: true
  when: not (ansible_check_mode and __sso_agent_files is changed)
