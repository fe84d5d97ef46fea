---
- name: Refuse what cannot work
  ansible.builtin.include_tasks: preflight.yml
  when: not _sso_is_checked

- name: Install ssod
  ansible.builtin.import_tasks: install.yml

- name: Configure and run ssod
  when: not _sso_is_predicting
  block:
    - name: Give this server a certificate
      ansible.builtin.import_role:
        name: holdfast.sso.pki
        public: false

    - name: Decide what ssod needs to run with this configuration
      ansible.builtin.set_fact:
        _sso_plan: >-
          {{ __sso_state | holdfast.sso.server_plan(
               installation=_sso_installation, files=_sso_all_files, contents=query('ansible.builtin.template', *_sso_all_files | map(attribute='src')),
               enrolment=none if _sso_awaits_restore else _sso_enrolment, sealing_provider=sso_sealing_provider, sealing_files=_sso_sealing_wanted,
               old_sealing_files=_sso_sealing_previous, has_snapshot_work=_sso_has_snapshot_work, lists_keys=_sso_lists_server_keys,
               keeps_certificate=__sso_signed.complete | default(false), is_added=_sso_is_added, check_mode=ansible_check_mode,
               only_files=_sso_restores_database) }}

    - name: Configure and run ssod
      ansible.builtin.include_tasks:
        file: "{{ _sso_due.file }}"
        apply:
          when: inventory_hostname in _sso_due.hosts
      loop: "{{ ansible_play_batch | holdfast.sso.server_steps(hostvars, '_sso_plan', has_signer=_sso_possible_signers | length > 0) }}"
      loop_control:
        loop_var: _sso_due
        label: "{{ _sso_due.file }}"

- name: Adopt the present rights once, and switch their check on
  ansible.builtin.include_tasks: rights.yml
  when: (_sso_rights_check == 'off' or sso_adopt_rights | bool) and not _sso_awaits_restore
