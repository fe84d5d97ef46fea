---
# ansible-playbook holdfast.sso.undo_rotate_ca -i INVENTORY
# Returns to the previous CA. This works until a run of rotate_ca.yml with sso_ca_drop=true. After an interruption, run it again to
# continue. Nothing is restarted.
- name: Take the lock, and check the admin key
  ansible.builtin.import_playbook: control_node.yml
  vars:
    _sso_playbook: undo_rotate_ca
    sso_makes_backup: false

- name: Issue all certificates from the old CA again
  ansible.builtin.import_playbook: rotate_ca_step.yml
  vars:
    sso_ca_to: trust
    sso_ca_undo: true

- name: Stop trusting the new CA
  ansible.builtin.import_playbook: rotate_ca_step.yml
  vars:
    sso_ca_to: undone
    sso_ca_undo: true

- name: Delete the new CA
  hosts: sso_servers
  strategy: linear
  gather_facts: false
  vars_files: vars/connection.yml
  tasks:
    - name: Delete the new CA
      ansible.builtin.import_role:
        name: holdfast.sso.pki
        tasks_from: rollover_end
        public: false

- name: Show what you must know
  ansible.builtin.import_playbook: guard/last_lines.yml
