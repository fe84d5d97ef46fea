---
# ansible-playbook holdfast.sso.rotate_secret -i INVENTORY [-e sso_rotate_max_age=DAYS] [-e '{"sso_rotate_without": ["HOST"]}']
# Creates a new master secret and re-encrypts everything with it. All requests work meanwhile. After an interruption, run it again: it
# continues, even if another server has become the master. Try it first with --check.
- name: Take the lock, and check the admin key
  ansible.builtin.import_playbook: control_node.yml
  vars:
    _sso_playbook: rotate_secret

- name: Rotate the master secret
  hosts: sso_servers
  become: true
  strategy: linear
  gather_facts: false
  vars_files: vars/connection.yml
  tasks:
    - name: Rotate the master secret
      ansible.builtin.include_role:
        name: holdfast.sso.master
        tasks_from: rotate

- name: Show what you must know
  ansible.builtin.import_playbook: guard/last_lines.yml
  when: _sso_follows_removal is not defined  # remove_server.yml ends with this play too
