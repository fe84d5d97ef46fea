---
# For status.yml. It asks only the hosts in _sso_asked_hosts, and never fails: the status matters most when something is broken.
- name: Compare the control node's folder with the hosts
  run_once: true
  block:
    - name: Read the CA and the history of the backups on a few hosts
      holdfast.sso._tls_files:
        paths: "{{ _sso_files_to_compare }}"
      vars:
        _sso_host_is: optional
        _sso_trusting_host: "{{ item }}"
      loop: "{{ _sso_asked_hosts }}"
      delegate_to: "{{ item }}"
      ignore_unreachable: true
      ignore_errors: true  # otherwise a dead host would end the play
      timeout: "{{ '_ansible.login.task_timeout' | holdfast.sso._decide(host=item, hostvars=hostvars) }}"
      register: __sso_sampled
      failed_when: false  # a host that cannot be read does not count

    - name: Check whether the control node's folder is old
      holdfast.sso.control_node:
        playbook: status
        environment: "{{ sso_environment }}"
        control_dir: "{{ _sso_control_dir }}"
        pki_dir: "{{ _sso_pki_dir }}"
        authorities: "{{ _sso_ca_trusted }}"
        issuer: "{{ _sso_ca_issuer }}"
        uses_ca: "{{ sso_certificate_source == 'environment_ca' }}"
        hosts: []
        left_out: "{{ __sso_sampled.results }}"
        backup_dir: "{{ _sso_backup_directory }}"
        passphrase_file: "{{ _sso_passphrase_file or omit }}"
        recipients: "{{ sso_backup_recipients | default([]) | holdfast.sso.as_list }}"
        shares: "{{ sso_backup_shares | default({}) | holdfast.sso.as_dict }}"
        reused: "{{ sso_backup_reuse_retired | default([]) | holdfast.sso.as_list }}"
      register: __sso_folder
      failed_when: false  # a damaged file of the folder must not hide the status
      ignore_errors: true  # and neither must a variable that cannot be evaluated
