---
# Each host is a container of the same name. The containers find each other by these names.
all:
  vars:
    # Debian 12 or 13, Ubuntu 24.04, or Rocky Linux 9 or 10. The Containerfile adds systemd and Python.
    image: "{{ lookup('ansible.builtin.env', 'HOLDFAST_IMAGE') or 'docker.io/library/debian:13' }}"
    ansible_connection: containers.podman.podman
    ansible_user: root  # with a user, the connection can also copy files into the container's memory
    ansible_become: false
    ansible_python_interpreter: /usr/bin/python3
    sso_environment: containers
    sso_control_dir: "{{ lookup('ansible.builtin.env', 'MOLECULE_EPHEMERAL_DIRECTORY') }}/control"  # the admin key and the backup
  children:
    sso_servers:
      children:
        sso_master:
          hosts:
            holdfast-master:
        sso_standbys:
          hosts:
            holdfast-standby:
    sso_database:
      hosts:
        holdfast-database:
