---
- name: Refuse a play whose hosts do not run together
  holdfast.sso._require_lockstep:
  run_once: true

- name: Load the variables of the role database, and refuse what cannot work with it
  ansible.builtin.include_role:
    name: holdfast.sso.database
    tasks_from: preflight
    public: true

- name: Refuse what cannot work with several members
  ansible.builtin.import_tasks: preflight.yml

- name: Refuse addresses that cannot work
  ansible.builtin.import_tasks: addresses.yml

- name: Check the present state
  ansible.builtin.import_tasks: gather_state.yml

- name: Refuse a run that the running cluster cannot complete
  holdfast.sso._refuse:
    reasons: "{{ '_database.members.running_errors' | holdfast.sso._decide(members=_sso_database_members, hostvars=hostvars, port=sso_database_port | int) }}"
  run_once: true

- name: Install PostgreSQL and our agent
  # If one member fails, stop on all members.
  any_errors_fatal: true
  block:
    - name: Install PostgreSQL and our agent
      ansible.builtin.import_tasks: install.yml

- name: Configure PostgreSQL, form the cluster, and make the SSO database
  # In check mode on a clean host, PostgreSQL is not installed yet.
  when: __sso_database_state.cluster is not none
  any_errors_fatal: true
  block:
    - name: Check which data is here
      ansible.builtin.import_tasks: gather_data_state.yml

    - name: Refuse a member that cannot take a copy
      holdfast.sso._refuse:
        reasons: "{{ '_database.members.copy_errors' | holdfast.sso._decide(members=_sso_database_members, hostvars=hostvars) }}"
      run_once: true
      when: not ansible_check_mode

    - name: Give PostgreSQL a certificate that is also valid for the floating address and the member's own
      ansible.builtin.include_role:
        name: holdfast.sso.database
        tasks_from: certificate
      vars:
        sso_certificate_names: "{{ _sso_database_names + [_sso_member_address] }}"

    - name: Configure PostgreSQL
      ansible.builtin.import_tasks: configure.yml

    - name: Make the copies, and form the cluster
      ansible.builtin.include_tasks: form.yml
      when: not _sso_data.is_formed

    - name: Run all members with the present configuration
      ansible.builtin.import_tasks: run.yml

    - name: Complete the change to the present agent
      ansible.builtin.import_tasks: complete_agent.yml

    - name: Make the SSO database
      ansible.builtin.include_tasks: sso_database.yml
      when: (__sso_role.stdout if not ansible_check_mode else 'primary' if 'primary' in __sso_copy.stdout_lines and _sso_data.is_formed) == 'primary'

    # This must be last, because afterwards another member is the primary.
    - name: Restart the members with old settings, one by one
      ansible.builtin.include_tasks: restart.yml
      loop: "{{ '_database.members.order_restarts' | holdfast.sso._decide(members=_sso_database_members, hostvars=hostvars) }}"
      loop_control:
        loop_var: _sso_restarting
      when: not ansible_check_mode
