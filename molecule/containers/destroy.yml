---
- name: Remove the containers
  hosts: localhost
  gather_facts: false
  tasks:
    - name: Remove each container
      containers.podman.podman_container:
        name: "{{ item }}"
        state: absent
        delete_time: 0
      loop: "{{ groups['all'] }}"

    - name: Remove the network
      containers.podman.podman_network:
        name: holdfast
        state: absent

    - name: Remove the admin key and the backup
      ansible.builtin.file:
        path: "{{ sso_control_dir }}"
        state: absent
