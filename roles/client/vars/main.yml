---
_sso_client_etc: /etc/ssoctl
_sso_client_config: /etc/ssoctl/client.toml
_sso_client_plan_file: /etc/ssoctl/deliveries.json
_sso_client_state: /var/lib/ssoctl
_sso_client_runtime: /run/holdfast-deliver
_sso_client_metrics: "{{ sso_client_metrics_directory and sso_client_metrics_directory.rstrip('/') ~ '/holdfast-deliver.prom' }}"
_sso_client_service: holdfast-deliver.service
_sso_client_unit: /etc/systemd/system/holdfast-deliver.service
_sso_client_ssoctl: /opt/ssod/current/bin/ssoctl
# SELinux lets systemd read credentials below /etc, but not below /var.
_sso_client_credentials: /etc/ssoctl/credentials
_sso_client_dropin: holdfast-credentials.conf

# An SSO server uses the certificate of ssod. So it has one principal, and its removal revokes one key.
_sso_client_is_server: "{{ 'sso_servers' in group_names }}"
_sso_client_tls: "{{ '/etc/ssod/tls' if _sso_client_is_server else _sso_client_etc ~ '/tls' }}"
_sso_client_pki_dir: >-
  {{ sso_pki_dir | default(sso_control_dir | default('~/.config/holdfast/' ~ sso_environment | default('default')) ~ '/pki') | holdfast.sso.full_path }}

# Short names for the results of tasks.
_sso_client_answers: "{{ __sso_client_probe.reachable | default(true) and __sso_client_probe.timedout is not defined }}"
