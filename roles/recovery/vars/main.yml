---
# The dump of backup_environment.yml.
_sso_ssoctl: /opt/ssod/current/bin/ssoctl
_sso_config: /etc/ssod/ssod.toml
_sso_user: ssod
_sso_database: sso
_sso_dump_name: "{{ 'database.dump' if sso_database_engine == 'postgresql' else 'database.sqlite' }}"
# The variables of the host that has made the dump. backup_environment.yml puts this host into the group _sso_dumped.
_sso_dumped: "{{ hostvars[groups['_sso_dumped'] | default([inventory_hostname]) | first] }}"

_sso_restored_operator: "{{ hostvars[_sso_restored_master].sso_operator | default(sso_operator) }}"
