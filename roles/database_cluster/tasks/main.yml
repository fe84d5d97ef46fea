---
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
  holdfast.sso._database_cluster_plan:
    scope: running
  run_once: true

- name: Install PostgreSQL and our agent
  ansible.builtin.import_tasks: install.yml
  any_errors_fatal: true

- name: Configure PostgreSQL, form the cluster, and make the SSO database
  # In check mode on a clean host, PostgreSQL is not installed yet.
  when: __sso_database_state.cluster is not none
  any_errors_fatal: true
  block:
    - name: Check which data is here
      ansible.builtin.import_tasks: gather_data_state.yml

    - name: Refuse a member that cannot take a copy
      holdfast.sso._refuse:
        reasons: "{{ _sso_data.errors }}"
      run_once: true

    - name: Give PostgreSQL a certificate that is also valid for the floating address and the member's own
      ansible.builtin.include_role:
        name: holdfast.sso.database
        tasks_from: certificate
      vars:
        sso_certificate_names: "{{ _sso_database_names + [__sso_database_member.address] }}"

    - name: Configure PostgreSQL
      ansible.builtin.import_tasks: configure.yml

    - name: Make the copies, and form the cluster
      ansible.builtin.include_tasks: form.yml
      when: not _sso_data.is_formed

    - name: Run all members with the present configuration
      ansible.builtin.import_tasks: run.yml

    - name: Complete the change to the present agent
      ansible.builtin.import_tasks: complete_agent.yml

    - name: Find the primary, and the members with old settings
      holdfast.sso._database_cluster_plan:
        scope: roles
      register: __sso_roles

    - name: Make the SSO database
      ansible.builtin.include_tasks: sso_database.yml
      when: __sso_roles.is_primary

    # This must be last, because afterwards another member is the primary.
    - name: Restart the members with old settings, one by one
      ansible.builtin.include_tasks: restart.yml
      loop: "{{ __sso_roles.restart_order }}"
      loop_control:
        loop_var: _sso_restarting
