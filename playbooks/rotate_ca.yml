---
# ansible-playbook holdfast.sso.rotate_ca -i INVENTORY [-e sso_ca_rotate=now] [-e sso_ca_programs_trust=true] [-e sso_ca_drop=true]
# Replaces the environment's CA if it expires in less than sso_ca_renew_days, or at once with sso_ca_rotate=now. Both CAs are trusted until
# a run with sso_ca_drop=true. After an interruption, run it again to continue. Nothing is restarted.
- name: Take the lock, and check the admin key
  ansible.builtin.import_playbook: control_node.yml
  vars:
    _sso_playbook: rotate_ca
    sso_makes_backup: false

- name: Trust the new CA beside the old one
  ansible.builtin.import_playbook: rotate_ca_step.yml
  vars:
    sso_ca_to: trust

- name: Issue all certificates from the new CA
  ansible.builtin.import_playbook: rotate_ca_step.yml
  vars:
    sso_ca_to: issue

- name: Stop trusting the old CA
  ansible.builtin.import_playbook: rotate_ca_step.yml
  vars:
    sso_ca_to: drop

- name: Delete the old CA
  hosts: sso_servers
  strategy: linear
  gather_facts: false
  vars_files: vars/connection.yml
  tasks:
    - name: Delete the old CA
      ansible.builtin.import_role:
        name: holdfast.sso.pki
        tasks_from: rollover_end
        public: false

- name: Show what you must know
  ansible.builtin.import_playbook: guard/last_lines.yml
