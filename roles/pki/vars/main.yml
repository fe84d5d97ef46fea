---
# Expressions in YAML blocks use this variable, because "\n" does not become a line break there.
_sso_newline: "\n"
_sso_control_dir: "{{ sso_control_dir | holdfast.sso.full_path }}"
_sso_pki_dir: "{{ sso_pki_dir | holdfast.sso.full_path }}"
# This file contains the present step of the replacement of the CA (playbook rotate_ca.yml). Without a replacement, there is no such file.
_sso_ca_rollover_file: "{{ _sso_pki_dir }}/rollover"
_sso_ca_step: "{{ lookup('ansible.builtin.file', _sso_ca_rollover_file) | trim if _sso_ca_rollover_file is file else '' }}"
# The CA that issues, and the CAs that are trusted, in each step. The files of a CA are named after it: ca.key, ca.pem, ca.crl.
_sso_ca_issuer: "{{ {'': 'ca', 'trust': 'ca', 'issue': 'ca-new', 'drop': 'ca-new'}[_sso_ca_step] }}"
_sso_ca_trusted: "{{ {'': ['ca'], 'trust': ['ca', 'ca-new'], 'issue': ['ca', 'ca-new'], 'drop': ['ca-new']}[_sso_ca_step] }}"
_sso_ca_key: "{{ _sso_pki_dir }}/{{ _sso_ca_issuer }}.key"
_sso_ca_certificate: "{{ _sso_pki_dir }}/{{ _sso_ca_issuer }}.pem"
_sso_ca_content: >-
  {{ lookup('ansible.builtin.file', *(_sso_ca_trusted | map('regex_replace', '^', _sso_pki_dir ~ '/') | map('regex_replace', '$', '.pem')), wantlist=true)
     | map('trim') | join(_sso_newline) ~ _sso_newline }}
# SHA-256 of the certificates in hex, as in ssod's status. Your own CA may consist of several certificates.
_sso_ca_hashes: >-
  {{ _sso_ca_content | regex_findall('-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----') | map('community.crypto.x509_certificate_info')
     | map(attribute='fingerprints.sha256') | map('replace', ':', '') | list }}
_sso_ca_hash:
  ca: "{{ _sso_ca_info.ca.fingerprints.sha256 | replace(':', '') }}"
  ca-new: "{{ _sso_ca_info['ca-new'].fingerprints.sha256 | replace(':', '') }}"
_sso_ca_info:
  ca: "{{ lookup('ansible.builtin.file', _sso_pki_dir ~ '/ca.pem') | community.crypto.x509_certificate_info }}"
  ca-new: "{{ lookup('ansible.builtin.file', _sso_pki_dir ~ '/ca-new.pem') | community.crypto.x509_certificate_info }}"
_sso_ca_days_left: "{{ ((_sso_ca_info.ca.not_after | ansible.builtin.to_datetime('%Y%m%d%H%M%SZ')) - now(utc=true).replace(tzinfo=none)).days }}"

# PostgreSQL needs the lists of revoked certificates of all trusted CAs in one file. Until a server is removed, there is no list.
_sso_crl: "{{ _sso_pki_dir }}/ca.crl"
_sso_crl_of_folder: >-
  {{ lookup('ansible.builtin.file', *(_sso_ca_trusted | map('regex_replace', '^', _sso_pki_dir ~ '/') | map('regex_replace', '$', '.crl')), wantlist=true)
     | map('trim') | join(_sso_newline) ~ _sso_newline if _sso_crl is file and sso_certificate_source == 'environment_ca' else '' }}
_sso_crl_content: >-
  {{ _sso_newer_crl if _sso_is_ca_old else '_folder.ca_history.choose_crl' | holdfast.sso._decide(own=_sso_crl_of_folder, newer=_sso_newer_crl) }}
# During an incident, the hosts may have a newer CA or a longer list than this control node.
_sso_is_ca_old: "{{ __sso_control_node.newer_cas | default(none) is not none }}"
_sso_newer_crl: "{{ __sso_control_node.newer_crl | default('') }}"
# The service that gets the certificate.
_sso_certificate_service: >-
  {{ {'/etc/ssod/tls': 'ssod', '/etc/ssoctl/tls': 'client'}[sso_certificate_directory] | default('postgresql' if sso_certificate_takes_crl | bool else '') }}
_sso_certificate_key: "{{ sso_certificate_directory }}/server.key"
_sso_certificate_key_mode: "{{ '0600' if sso_certificate_owner != 'root' else '0640' }}"
# The address at which the other hosts reach this one. ansible_host may be only for SSH.
_sso_certificate_address: >-
  {{ (sso_database_host | default('', true) if _sso_certificate_service == 'postgresql'
      else sso_address | default('', true) | string | regex_replace(':[0-9]+$', '') if _sso_certificate_service == 'ssod' else '')
     or ansible_host | default(inventory_hostname) }}
# Addresses that move between the members of the cluster. The certificate of each member must contain them.
_sso_certificate_floating: >-
  {{ [sso_database_address | default('', true), sso_cluster_address | default('', true)] | select | map('split', '/') | map('first')
     if inventory_hostname in groups['sso_cluster'] | default([]) else [] }}
# The first name is the server's name. Other servers and PostgreSQL identify it by that.
_sso_certificate_names: >-
  {{ ['DNS:' ~ inventory_hostname, _sso_certificate_address] + _sso_certificate_floating + sso_certificate_names | holdfast.sso.as_list }}

# The service whose renewed certificate a host installs by itself (files/renewal.py). The role that includes pki may set this, with the command
# that reloads the service, and with `flag` for PostgreSQL. The event listener has no name here, because it needs a restart.
_sso_renewal:
  service: "{{ _sso_certificate_service }}"
  reload: "{{ ['systemctl', 'try-reload-or-restart', 'ssod.service'] if _sso_certificate_service == 'ssod' else [] }}"
_sso_renewal_unit: "holdfast-certificate-{{ _sso_renewal.service }}"
_sso_renewal_library: /usr/local/lib/holdfast
_sso_renewal_checks: ansible_collections/holdfast/sso/plugins/module_utils/_pki/
_sso_renewal_program: >-
  {{ dict(['certificates.py', 'validate.py', 'openssl.py'] | map('regex_replace', '^', role_path ~ '/../../plugins/module_utils/_pki/')
          | product([_sso_renewal_checks])) | combine({'renewal.py': ''}) }}
_sso_renewal_files:
  json: "{{ _sso_renewal_library }}/{{ _sso_renewal.service }}.json"
  service: "/etc/systemd/system/{{ _sso_renewal_unit }}.service"
  timer: "/etc/systemd/system/{{ _sso_renewal_unit }}.timer"

# The groups whose hosts have certificates of the environment's CA.
_sso_certified_groups: [sso_servers, sso_database, sso_monitoring, sso_event_listener, sso_clients]

# The files of the host _sso_trusting_host that say to which environment it belongs, and how new its keys are. They depend on its groups.
_sso_trusting_host: "{{ inventory_hostname }}"
_sso_tls_directories: >-
  {{ (['/etc/ssod/tls'] if _sso_trusting_host in groups['sso_servers'] | default([]) else [])
     + (['/etc/postgresql/tls'] if _sso_trusting_host in groups['sso_database'] | default([]) else [])
     + ([hostvars[_sso_trusting_host].sso_monitoring_directory | default('/etc/prometheus/holdfast') ~ '/tls']
        if _sso_trusting_host in groups['sso_monitoring'] | default([]) else []) }}
_sso_files_to_compare: >-
  {{ _sso_tls_directories | product(['ca.pem', 'server.pem', 'ca-history.json', 'revoked.crl']) | map('join', '/') | list
     + '_folder.backup_history.host_paths' | holdfast.sso._decide(
         backup_file=sso_backup_host_dir | default('/var/backups/ssod') ~ '/' ~ sso_environment | string | replace('/', '-') ~ '.age') }}
_sso_backup_directory: "{{ sso_backup_dir | default(sso_control_dir ~ '/backup') | holdfast.sso.full_path }}"
# The file with the passphrase of backups. Empty if backups need none.
_sso_passphrase_file: >-
  {{ '' if sso_backup_recipients | default([]) | holdfast.sso.as_list or sso_backup_shares | default({}) | holdfast.sso.as_dict
     else sso_backup_passphrase_file | default(sso_backup_dir | default(sso_control_dir ~ '/backup') ~ '/passphrase') | holdfast.sso.full_path }}
