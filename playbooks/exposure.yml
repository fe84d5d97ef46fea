---
# ansible-playbook holdfast.sso.exposure -i INVENTORY -e sso_principal=PRINCIPAL
# Lists what a host or a person may read and has read, and which of those values are still current (docs/runbooks/exposure.md).
# It shows no value, and changes nothing.
- name: Refuse a run that cannot do its work
  ansible.builtin.import_playbook: guard/main.yml
  vars:
    _sso_playbook: exposure

- name: List what a principal may read, and has read
  hosts: sso_servers
  become: true
  strategy: linear
  gather_facts: false
  any_errors_fatal: true
  vars_files: vars/connection.yml
  tasks:
    - name: List what the principal may read, and has read
      ansible.builtin.include_role:
        name: holdfast.sso.client
        tasks_from: exposure
        rolespec_validate: false  # the first play has checked the variable

- name: Show what you must know
  ansible.builtin.import_playbook: guard/last_lines.yml
