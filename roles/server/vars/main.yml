---
# plugins/module_utils/_ssod/layout.py has the same paths.
_sso_user: ssod
_sso_current: /opt/ssod/current
_sso_ssoctl: /opt/ssod/current/bin/ssoctl
_sso_etc: /etc/ssod
_sso_config: /etc/ssod/ssod.toml
_sso_unit: /etc/systemd/system/ssod.service
_sso_state: /var/lib/ssod
_sso_logrotate: /etc/logrotate.d/ssod
_sso_server_keys_file: "{{ _sso_etc }}/tls/server-keys"
_sso_sealing_pin: /etc/ssod/sealing-pin.cred
_sso_sealing_token: /etc/ssod/token.toml
_sso_sealing_file: /var/lib/ssod/sealing.key
_sso_sealing_dropin: /etc/systemd/system/ssod.service.d/sealing.conf
_sso_sealing_keys: [/etc/ssod/sealing-key.cred, /etc/ssod/sealing-key-host.cred, /etc/ssod/sealing-key-tpm2.cred, /etc/ssod/sealing-key-host+tpm2.cred]
_sso_snapshot_key: /etc/ssod/snapshot-key.json
_sso_rclone_config: /etc/ssod/rclone.conf
_sso_rclone_directory: /etc/ssod/rclone.d
_sso_delivery_unit: /etc/systemd/system/holdfast-deliver.service
_sso_selinux_module: "{{ lookup('ansible.builtin.file', 'holdfast.cil') }}"

_sso_left_out: "{{ ansible_play_hosts_all | difference(ansible_play_hosts) | sort }}"
_sso_services: "{{ ansible_play_batch | map('extract', hostvars, '__sso_service') }}"
# A new environment has no signer yet. Its first master secret signs the enrolments.
_sso_signer: "{{ _sso_plan.signers | reject('in', _sso_left_out) | first | default(inventory_hostname) }}"

# site.yml has checked all hosts in its first play.
_sso_is_checked: false
_sso_is_added: "{{ sso_new_server | default('', true) != '' }}"

# Files on the control node.
_sso_store_file: "{{ sso_store_file | holdfast.sso.full_path }}"
_sso_original_files: "{{ sso_original_files | holdfast.sso.as_list | map('holdfast.sso.full_path') | list }}"
_sso_original_accounts: "{{ sso_original_accounts | holdfast.sso.full_path }}"
_sso_original_options: "{{ sso_original_options | holdfast.sso.as_dict }}"
