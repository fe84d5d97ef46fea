---
- name: Let Pacemaker decide when PostgreSQL starts
  ansible.builtin.copy:
    content: "disabled\n"
    dest: "{{ _sso_database_configuration }}/start.conf"
    owner: postgres
    group: postgres
    mode: "0644"

- name: Apply the settings if PostgreSQL runs
  ansible.builtin.meta: flush_handlers

- name: Give the new members a copy
  ansible.builtin.include_tasks: join.yml
  when: inventory_hostname in _sso_data.newcomers and not ansible_check_mode

- name: Clean up after an interrupted run
  ansible.builtin.include_tasks: end_maintenance.yml
  when: _sso_restart_mark in __sso_in_cib.stdout | default('') and not ansible_check_mode

- name: Let Pacemaker run the database and its address
  holdfast.sso.cluster_configuration:
    xml: "{{ lookup('ansible.builtin.template', 'resources.xml.j2') }}"
    nodes: "{{ _sso_database_members }}"
    wait: 120
  run_once: true  # noqa: run-once[task]
  delegate_to: "{{ inventory_hostname }}"
  when: __sso_in_cib.rc | default(2) in [0, 105]

- name: Check that there is a primary, and that the others follow it
  when: not ansible_check_mode
  block:
    - name: Check which member is the primary, and which ones follow it
      ansible.builtin.include_tasks: gather_data_state.yml

    - name: Restart the primary without moving it, if its settings become lower than those of the standbys
      ansible.builtin.include_tasks: restart_lowered.yml
      when: _sso_data.lowered != ''

    - name: Make Pacemaker retry what it has given up here
      ansible.builtin.command:
        argv: [/usr/sbin/crm_resource, --cleanup, --resource, sso-database, --node, "{{ inventory_hostname }}"]
      changed_when: true
      when: __sso_copy.stdout_lines | intersect(['primary', 'streams']) | length == 0

    - name: Wait until this member is the primary or follows it
      ansible.builtin.command:
        argv: "{{ ['timeout', '10'] + _sso_database_psql + ['--port=' ~ sso_database_port | int, '--command', _sso_database_part] }}"
      register: __sso_role
      until: __sso_role.stdout | default('') | trim != ''
      retries: 60
      delay: 2
      changed_when: false
  rescue:
    - name: Read Pacemaker's status of the database
      ansible.builtin.command:
        argv: [/usr/sbin/crm_mon, --one-shot, --inactive, --failcounts]
      register: __sso_said
      changed_when: false

    - name: Report which member does not follow
      holdfast.sso._refuse:
        reasons: >-
          PostgreSQL on {{ inventory_hostname }} is neither primary nor follows it. Pacemaker says:
          {{ __sso_said.stdout_lines | select('search', 'sso-database') | map('trim') | join('; ') }}.
          See `journalctl -t sso-database -u pacemaker -u sso-database-clone` there
