---
# plugins/module_utils/_deliveries/request.py has the same paths.
_sso_client_config: /etc/ssoctl/client.toml
_sso_client_plan_file: /etc/ssoctl/deliveries.json
_sso_client_state: /var/lib/ssoctl
_sso_client_runtime: /run/holdfast-deliver
_sso_client_metrics: "{{ sso_client_metrics_directory and sso_client_metrics_directory.rstrip('/') ~ '/holdfast-deliver.prom' }}"
_sso_client_service: holdfast-deliver.service
_sso_client_unit: /etc/systemd/system/holdfast-deliver.service
_sso_client_ssoctl: /opt/ssod/current/bin/ssoctl
_sso_client_tls: /etc/ssoctl/tls

_sso_client_is_server: "{{ 'sso_servers' in group_names }}"
_sso_client_principal: "{{ sso_principal if ':' in sso_principal | string else 'certificate:' ~ sso_principal }}"
_sso_client_directories: >-
  {{ '_client.checks.find_directories' | holdfast.sso._decide(
       name=inventory_hostname, servers=groups['sso_servers'] | default([]), hostvars=hostvars,
       own=dict(sso_control_dir=sso_control_dir | default(''), sso_pki_dir=sso_pki_dir | default(''), sso_environment=sso_environment | default(''))) }}

# Short names for the results of tasks.
_sso_client_answers: "{{ __sso_client_probe.reachable | default(true) and __sso_client_probe.timedout is not defined }}"
_sso_client_files: "{{ __sso_client_probe.host.files | default({}) }}"
# In check mode, the host may lack the ssoctl that would check its deliveries.
_sso_client_is_predicting: >-
  {{ ansible_check_mode
     and (_sso_client_config not in _sso_client_files or _sso_install.home is defined and _sso_install.home | basename not in __sso_client_probe.host.builds) }}
