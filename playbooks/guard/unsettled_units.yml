---
# The last play of each playbook that removes the delivery service of a host. It connects to no host.
- name: Fail if the wait for a unit has timed out
  hosts: sso_servers
  strategy: linear
  gather_facts: false
  vars:
    ansible_connection: local
    ansible_become: false
  tasks:
    - name: Fail if the wait for a unit has timed out
      holdfast.sso.refuse:
        heading: every step is done, but a unit may not work
        reasons: >-
          {{ _sso_removed_host }}: a unit has not worked with its newest files within two minutes. If it fails, the old files do not come back.
          Next: check the units there
      run_once: true
      when: hostvars[_sso_removed_host].__sso_client_watch.stdout | default('') is truthy
