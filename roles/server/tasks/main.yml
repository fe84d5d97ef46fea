---
- name: Refuse what cannot work
  ansible.builtin.import_tasks: preflight.yml

- name: Create ssod's user and groups
  ansible.builtin.include_tasks: identity.yml
  when: "'identity' not in __sso_parts.stdout_lines"

- name: Install ssod
  ansible.builtin.import_tasks: install.yml

- name: Decide whether a new server checks rights
  ansible.builtin.include_tasks: rights_first_start.yml
  when: _sso_is_unconfigured

- name: Show what a run would do that installs this version
  ansible.builtin.import_tasks: predict.yml
  when: _sso_is_predicting

- name: Configure and run ssod
  when: not _sso_is_predicting
  block:
    - name: Give this server a certificate
      ansible.builtin.include_role:
        name: holdfast.sso.pki

    - name: Tell every server which keys ssod uses
      ansible.builtin.include_tasks: keys.yml
      when: _sso_lists_server_keys

    - name: Configure ssod
      ansible.builtin.import_tasks: configure.yml

    - name: Migrate the SSO database to this version
      ansible.builtin.import_tasks: migrate.yml

    - name: Run ssod
      ansible.builtin.import_tasks: run.yml

    - name: Complete a change of the sealing
      ansible.builtin.include_tasks: sealing_settle.yml
      when: _sso_sealing_previous | length > 0 and not ansible_check_mode

- name: Adopt the present rights once, and switch their check on
  ansible.builtin.include_tasks: rights.yml
  when: (_sso_rights_check == 'off' or sso_adopt_rights | bool) and not _sso_awaits_restore
