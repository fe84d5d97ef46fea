---
- name: Make the directories for the resource agent and the check of the cluster
  ansible.builtin.file:
    path: "{{ item }}"
    state: directory
    owner: root
    group: root
    mode: "0755"
  loop: ["{{ _sso_agent_directory }}", "{{ _sso_check_program | dirname }}"]

- name: Install the resource agent ocf:holdfast:sso-master
  ansible.builtin.copy:
    src: sso-master
    dest: "{{ _sso_agent_directory }}/"
    owner: root
    group: root
    mode: "0755"

# Access to Pacemaker would show the passwords of the fence devices. So ssoctl gets only the result of this program, through a socket.
- name: Install the check of the cluster
  ansible.builtin.copy:
    src: "{{ role_path }}/../../plugins/module_utils/_pacemaker/failover.py"
    dest: "{{ _sso_check_program }}"
    mode: "0644"

- name: Install its units
  ansible.builtin.copy:
    src: "{{ item }}"
    dest: /etc/systemd/system/
    mode: "0644"
  loop: "{{ _sso_check_units }}"
  register: __sso_check_units

- name: Offer the check to ssoctl, now and at boot
  ansible.builtin.systemd_service:
    name: sso-cluster-check.socket
    state: started
    enabled: true
    daemon_reload: "{{ __sso_check_units is changed }}"
  when: not (ansible_check_mode and __sso_check_units is changed)
