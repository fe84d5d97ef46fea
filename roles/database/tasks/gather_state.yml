---
- name: Check the packages, the files and the settings of PostgreSQL, and the SSO database
  holdfast.sso.database_state:
    cluster: "{{ sso_database_cluster }}"
    packages: "{{ _sso_database_packages if _sso_database_installs | default(false) else [] }}"
    package_manager: "{{ _sso_os.package_manager if _sso_database_installs | default(false) else omit }}"
    expected:
      tls_directory: "{{ _sso_database_tls }}"
      settings: "{{ _sso_database_settings }}"
      files:
        holdfast.conf: "{{ lookup('ansible.builtin.template', 'holdfast.conf.j2') }}"
        holdfast-revoked.conf: "{{ _sso_database_revoked_setting }}"
      blocks:
        hba_file: "{{ _sso_database_hba_lines }}"
        ident_file: "{{ _sso_database_ident_lines }}"
      database: "{{ _sso_database }}"
      owner: "{{ _sso_database_role }}"
      session: "{{ _sso_database_session }}"
      removed_server: "{{ sso_removed_server | default(omit, true) }}"
  register: __sso_database_state
  notify: Check and reload PostgreSQL
