---
- name: Read the certificate of the quorum device's CA
  ansible.builtin.command:
    argv: [certutil, -L, -d, /etc/corosync/qnetd/nssdb, -n, QNet CA, -a]
  delegate_to: "{{ _sso_quorum_devices[0] }}"
  run_once: true
  register: __sso_quorum_ca
  check_mode: false
  changed_when: false
  # In check mode, the quorum device may not be set up yet, and then has no CA.
  failed_when: __sso_quorum_ca.rc | default(2) != 0 and not ansible_check_mode

- name: Read the CA of which this member has a valid certificate
  ansible.builtin.shell: |
    certutil -V -u C -d {{ _sso_qdevice_database }} -n 'Cluster Cert' >&2 &&
      case $(certutil -L -d {{ _sso_qdevice_database }} -n 'Cluster Cert') in *'Subject: "CN={{ sso_cluster_name }}"'*) ;; *) false ;; esac &&
      certutil -L -d {{ _sso_qdevice_database }} -n 'QNet CA' -a || echo none
  register: __sso_member_ca
  check_mode: false
  changed_when: false

- name: Give this member a certificate for the quorum device
  ansible.builtin.include_tasks: quorum_request.yml
  when: __sso_member_ca.stdout != __sso_quorum_ca.stdout
