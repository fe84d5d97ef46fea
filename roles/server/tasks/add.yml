---
# Runs on all servers. It checks whether the server sso_new_server can be added. It changes nothing but the firewall of that server.
- name: Ask every server for its state
  ansible.builtin.import_tasks: state/ask_servers.yml
  vars:
    _sso_reads_revocations: true

- name: Refuse an addition that cannot work
  holdfast.sso._membership:
    check: addition
  run_once: true

- name: Check the distributions and the ports
  when: inventory_hostname in _sso_servers_of_addition
  vars:
    _sso_servers_of_addition: "{{ _sso_summary.answering + [sso_new_server] }}"
  block:
    - name: Refuse a distribution that cannot work, and closed ports
      ansible.builtin.include_role:
        name: holdfast.sso.common
        tasks_from: platform
      vars:
        _sso_tests_ports: true
        _sso_running_servers: "{{ _sso_servers_of_addition }}"
        _sso_platform_heading: the addition was refused, and nothing was changed

    - name: Refuse a new machine under the name of an enrolled server
      holdfast.sso._membership:
        check: new_machine
      when: inventory_hostname == sso_new_server

    # Later plays have only the new server, so no other server could test its port.
    - name: Open the firewall of the new server
      ansible.builtin.include_tasks: install/firewall.yml
      when: hostvars[sso_new_server]._sso_host.opens_firewalld | default(false)
