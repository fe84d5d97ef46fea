---
# The last play of each playbook that removes a host. It connects to no host.
- name: Fail if the wait for a unit has timed out
  hosts: sso_servers
  strategy: linear
  gather_facts: false
  vars:
    ansible_connection: local
    ansible_become: false
  tasks:
    - name: Fail if the wait for a unit has timed out
      holdfast.sso._refuse:
        heading: the host is removed, but its delivery service stays
        reasons: >-
          {{ _sso_removed_host }}: a unit has not worked with its newest files within two minutes, and only the service can bring the old files back.
          It gets no more values. Next: run this again when the unit works, or after you have stopped the unit
      run_once: true
      when: hostvars[_sso_removed_host].__sso_client_watch.stdout | default('') is truthy
