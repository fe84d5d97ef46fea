---
# ansible-playbook holdfast.sso.issue_certificate -i INVENTORY -e sso_program=NAME [-e sso_program_request=FILE]
# Issues a certificate for a program on another host, or renews it (docs/operations/certificates.md). NAME is a DNS name, such as
# billing.example.com. The servers record the certificate. Before the playbook keeps a key, it asks whether that key is revoked.
- name: Refuse a run that cannot do its work
  ansible.builtin.import_playbook: guard/main.yml
  vars:
    _sso_playbook: issue_certificate

- name: Issue a certificate for a program
  hosts: sso_servers
  strategy: linear
  gather_facts: false
  vars_files: vars/connection.yml
  tasks:
    - name: Issue a certificate for a program
      ansible.builtin.include_role:
        name: holdfast.sso.pki
        tasks_from: program
      run_once: true
