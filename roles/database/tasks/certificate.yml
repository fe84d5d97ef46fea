---
- name: Give PostgreSQL a certificate
  ansible.builtin.import_role:
    name: holdfast.sso.pki
    public: false
    rolespec_validate: false  # its task checks the variables
  vars:
    sso_certificate_directory: "{{ _sso_database_tls }}"
    sso_certificate_owner: postgres
    sso_certificate_group: postgres
    sso_certificate_python: "{{ __sso_database_state.python }}"
    sso_certificate_takes_crl: true
    _sso_renewal:
      service: postgresql
      # Pacemaker may run PostgreSQL instead of systemd. pg_ctl's status is 3 if PostgreSQL is stopped.
      reload: [/usr/sbin/runuser, -u, postgres, --, sh, -c, '"$0" reload -D "$1" || { "$0" status -D "$1"; [ $? = 3 ]; }',
               "{{ _sso_database_binaries }}/pg_ctl", "{{ _sso_cluster.data_directory }}"]
      flag: "{{ _sso_database_configuration }}/conf.d/holdfast-not-renewed.conf"
