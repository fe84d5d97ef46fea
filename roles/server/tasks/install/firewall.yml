---
- name: Open the port of ssod in firewalld
  holdfast.sso.firewalld_service:
    name: holdfast-ssod
    ports: ["{{ sso_listen | split(':') | last }}/tcp"]
    zone: "{{ sso_firewalld_zone }}"
  when: sso_firewalld_zone != '' and (not _sso_is_added or inventory_hostname == sso_new_server)

# The first test has left out the hosts whose firewalld was still to be opened.
- name: Test the ports again
  when: not ansible_check_mode
  block:
    - name: Survey the hosts again
      holdfast.sso._survey:

    - name: Refuse closed ports
      holdfast.sso._plan:
        scope: platform
        running_servers: "{{ _sso_servers_of_addition | default(ansible_play_hosts) }}"
        firewalls_are_open: true
        heading: refused before ssod depends on these ports
      run_once: true
