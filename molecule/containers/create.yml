---
- name: Use this clone as the collection holdfast.sso
  hosts: localhost
  gather_facts: false
  vars:
    project: "{{ playbook_dir | dirname | dirname }}"
    namespace_directory: "{{ molecule_ephemeral_directory }}/collections/ansible_collections/holdfast"
  tasks:
    - name: Use the installed collection if this is a copy in another project
      ansible.builtin.meta: end_play
      when: (project ~ '/daemon/src/ssod') is not directory

    - name: Make the directory of the namespace
      ansible.builtin.file:
        path: "{{ namespace_directory }}"
        state: directory
        mode: "0755"

    - name: Link the clone
      ansible.builtin.file:
        src: "{{ project }}"
        dest: "{{ namespace_directory }}/sso"
        state: link

- name: Start the containers
  hosts: localhost
  gather_facts: false
  tasks:
    - name: Add systemd and Python to the image
      containers.podman.podman_image:
        name: localhost/holdfast-host
        path: "{{ playbook_dir }}"
        state: build
        force: true  # podman's cache makes this quick, unless the image is another one
        build:
          extra_args: --build-arg IMAGE={{ image }}

    - name: Make the network
      containers.podman.podman_network:
        name: holdfast

    - name: Start a container for each host
      containers.podman.podman_container:
        name: "{{ item }}"
        hostname: "{{ item }}"
        image: localhost/holdfast-host
        network: holdfast
        systemd: always
        cap_add: [SYS_ADMIN]  # for the sandbox of ssod's unit
        security_opt: [apparmor=unconfined]  # podman's profile forbids mounts
      loop: "{{ groups['all'] }}"

- name: Wait for the containers
  hosts: all
  gather_facts: false
  tasks:
    - name: Wait until systemd has started  # noqa: command-instead-of-module
      ansible.builtin.command: systemctl is-system-running --wait
      register: system
      until: system.stdout in ['running', 'degraded']  # some units of an image cannot work in a container
      retries: 30
      delay: 1
      changed_when: false
      failed_when: system.stdout not in ['running', 'degraded']
