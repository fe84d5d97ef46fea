---
# One host has a German locale and WAL segments of 64 MB, because users have such hosts too.
- name: Prepare a member that differs from Debian's defaults
  hosts: c1
  gather_facts: false
  tasks:
    - name: Set a German locale, and create PostgreSQL's cluster again with larger WAL segments
      ansible.builtin.shell: |
        set -e
        printf 'LANG=C.UTF-8\nLANGUAGE=de\n' >>/etc/environment
        mkdir -p /etc/systemd/system.conf.d
        printf '[Manager]\nDefaultEnvironment=LANG=C.UTF-8 LANGUAGE=de\n' >/etc/systemd/system.conf.d/language.conf
        systemctl set-environment LANG=C.UTF-8 LANGUAGE=de
        pg_dropcluster --stop 15 main
        pg_createcluster 15 main -- --wal-segsize=64
      args:
        creates: /etc/systemd/system.conf.d/language.conf
