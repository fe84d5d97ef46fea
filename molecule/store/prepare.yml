---
- name: Make the certificates of another CA
  hosts: all
  gather_facts: false
  tasks:
    - name: Issue the certificates on the control node
      ansible.builtin.command:
        argv: "{{ [ansible_playbook_python, playbook_dir ~ '/authority.py', _directory] + _hosts }}"
        creates: "{{ _directory }}"
      environment:
        PYTHONPATH: "{{ playbook_dir | dirname }}/shared"
      vars:
        _directory: "{{ ansible_ssh_private_key_file | dirname }}/authority"
        _hosts: "{{ ansible_play_hosts_all | zip(ansible_play_hosts_all | map('extract', hostvars, 'ansible_host')) | map('join', '=') }}"
        ansible_python_interpreter: "{{ ansible_playbook_python }}"
      delegate_to: localhost
      run_once: true

    - name: Copy its certificate to each host
      ansible.builtin.copy:
        src: "{{ ansible_ssh_private_key_file | dirname }}/authority/{{ inventory_hostname }}/"
        dest: /etc/ssl/example/
        mode: "0600"
        directory_mode: "0755"
      diff: false
