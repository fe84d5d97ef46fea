---
# The last play of site.yml and status.yml. It must not stop restore_database.yml, which runs site.yml as one of its steps.
- name: With sso_strict, fail if something needs attention
  hosts: >-
    {{ '!all' if _sso_leaves_clients_out | default(false)
       else groups | holdfast.sso.host_pattern('sso_servers', 'sso_database', 'sso_quorum_device', 'sso_monitoring', 'sso_clients') }}
  become: true
  strategy: linear
  gather_facts: false
  vars:
    ansible_ssh_pipelining: "{{ ansible_facts.sso_pipelining | default(true) }}"
    ansible_ssh_timeout: 3
    ansible_timeout: 3
  tasks:
    - name: End here without sso_strict
      ansible.builtin.meta: end_play  # with hundreds of hosts, even skipped tasks take time
      when: not sso_strict | default(false) | bool

    - name: Fail if something needs attention
      ansible.builtin.include_role:
        name: holdfast.sso.master
        tasks_from: strict
      # A `when` on the import can skip end_play. As there, the first host decides for all.
      when: sso_strict | default(false) | bool or hostvars[ansible_play_hosts_all | first].sso_strict | default(false) | bool
