---
- name: Run the servers that keep snapshots
  hosts: storage
  gather_facts: false
  tasks:
    - name: Set up S3 and SFTP, and write rclone.conf on the control node
      ansible.builtin.command:
        argv: ["{{ ansible_playbook_python }}", "{{ playbook_dir }}/storage.py"]
        creates: "{{ sso_control_dir }}/rclone.conf"
      environment:
        PYTHONPATH: "{{ playbook_dir | dirname }}/shared"
      vars:
        ansible_python_interpreter: "{{ ansible_playbook_python }}"
      delegate_to: localhost
