---
# From tasks/plan.yml. In check mode, a new environment has no master yet.
_sso_current_master: "{{ __sso_master_plan.master }}"
_sso_kept_backup: "{{ __sso_master_plan.kept_backup }}"
_sso_snapshot_key_takers: "{{ __sso_master_plan.standbys }}"
_sso_has_copies: "{{ __sso_master_plan.needs_snapshot_key_copies or _sso_backup_copies | length > 0 }}"
_sso_backup_recipients: "{{ [_sso_new_shares.recipient] if _sso_new_shares is defined else __sso_master_plan.recipients }}"

# A delegated task uses the variables of the play's host, and not those of the host that it is delegated to.
_sso_master_operator: "{{ hostvars[_sso_current_master].sso_operator | default(sso_operator) }}"
_sso_restore_operator: "{{ hostvars[_sso_restore_to].sso_operator | default(sso_operator) }}"
_sso_candidate_operator: "{{ (hostvars[_sso_candidate] | default({})).sso_operator | default(sso_operator) }}"
_sso_is_cluster: "{{ sso_topology != 'standby_promotion' }}"
_sso_initial_master: "{{ (groups['sso_master'] | default([]) or groups['sso_servers']) | first }}"
_sso_backup_dir: "{{ sso_backup_dir | holdfast.sso.full_path }}"
_sso_backup_passphrase_file: "{{ sso_backup_passphrase_file | holdfast.sso.full_path }}"
# The name of the environment as a part of a file's name. It may be CUSTOMER/PLACE.
_sso_environment_in_file: "{{ sso_environment | string | replace('/', '-') }}"
_sso_backup_on_host: "{{ sso_backup_host_dir }}/{{ _sso_environment_in_file }}.age"
# Secret files on a host are only in memory, so a reboot deletes them even if a killed run has left them. Ansible first copies a file to
# ansible_remote_tmp, which is on a disk by default, so the tasks set it to this directory. Do not use a new directory below /dev/shm:
# it would not have the sticky bit, which protects Ansible's files from other users.
_sso_memory: /dev/shm
_sso_credential_on_host: /run/holdfast-credential
_sso_shares_on_host: /run/holdfast-shares
_sso_ssoctl: /opt/ssod/current/bin/ssoctl
_sso_backup_on_host_for_restore: /run/holdfast-restore.age
# What opens the backup to restore: the passphrase, or enough opened shares, or an identity.
_sso_credential_files: >-
  {{ [_sso_backup_passphrase_file] if _sso_restore_protection == 'passphrase'
     else (sso_backup_share_files | holdfast.sso.as_list or [sso_backup_identity_file | default('', true)]) | map('holdfast.sso.full_path') | list }}
_sso_credentials_on_host: "{{ [_sso_credential_on_host ~ '-'] | product(range(_sso_credential_files | length)) | map('join') | list }}"
_sso_credentials_missing: "{{ _sso_credential_files | reject('ansible.builtin.file') | list }}"
_sso_credentials_next: >-
  {{ 'what opens the backup is not on this control node: '
     ~ (_sso_credentials_missing | select | join(', ') or 'set sso_backup_identity_file or sso_backup_share_files') }}

_sso_backup_shares: "{{ sso_backup_shares | holdfast.sso.as_dict }}"
_sso_backup_copies: "{{ sso_backup_copies | holdfast.sso.as_list }}"
_sso_shares_name: "{{ _sso_new_shares.identity[:8] }}"

# The places of the backup that the environment relies on, as text.
_sso_backup_places: >-
  {{ [_sso_current_master ~ ':' ~ _sso_backup_on_host, _sso_backup_dir ~ ' on the control node']
     + (_sso_backup_copies | map(attribute='host', default='the control node') | zip(_sso_backup_copies | map(attribute='directory'))
        | map('join', ':') | list) }}

# Check mode has not written ssod.toml. So if the role server has run on the master, the inventory says whether snapshots would be on.
_sso_snapshot_server: "{{ _sso_current_master }}"
_sso_predicted_snapshots: >-
  {{ hostvars[_sso_snapshot_server].sso_snapshots | default(true) | bool
     if ansible_check_mode and hostvars[_sso_snapshot_server]._sso_is_predicting | default(true) is false else omit }}
_sso_configured_now: >-
  {{ ansible_play_hosts | map('extract', hostvars) | selectattr('_sso_installed_in', 'defined') | map(attribute='inventory_hostname') | list }}

# The result of tasks/gather_state.yml. If a host or its ssod did not answer, it has no "server".
_sso_server_states: >-
  {{ dict(ansible_play_hosts_all | zip(ansible_play_hosts_all | map('extract', hostvars, '__sso_info') | map('default', {}))) | dict2items }}
_sso_answering: "{{ _sso_server_states | selectattr('value.server', 'defined') | map(attribute='key') | list }}"
_sso_witness: "{{ _sso_server_states | selectattr('key', 'in', ansible_play_hosts) | items2dict | holdfast.sso.server_to_ask or inventory_hostname }}"
_sso_restore_environment: "{{ hostvars[sso_restore_host].__sso_info.environment if sso_restore_host | default('', true) in _sso_answering else {} }}"

# Promotion: the candidate is the server that becomes the master. It reports its own state, and that of all other servers.
_sso_candidate: "{{ sso_new_master | default('', true) }}"
_sso_candidate_look: "{{ __sso_candidate_look if (__sso_candidate_look | default({})).server is defined else {} }}"
_sso_candidate_answers: "{{ _sso_candidate_look != {} }}"
_sso_candidate_environment: "{{ _sso_candidate_look.environment | default({}, true) }}"
_sso_candidate_server: "{{ _sso_candidate_look.server | default({}) }}"
# From tasks/promote/preflight.yml: the cluster's name for the candidate, and the time at which a preference for the candidate expires.
_sso_candidate_node: "{{ __sso_cluster.stdout_lines | default([], true) | last | default('') }}"
_sso_preference_end: "{{ __sso_cluster.stdout_lines[-2] }}"
# The resource that must move. The master follows the database.
_sso_moved: "{{ sso_cluster_database_resource if sso_topology == 'database_cluster' else 'sso-master-clone' }}"
_sso_old_master: "{{ _sso_candidate_environment.master | default('', true) }}"
_sso_old_master_acts: >-
  {{ _sso_old_master in groups['sso_servers'] and _sso_old_master != _sso_candidate
     and _sso_candidate_environment | holdfast.sso.master_is_active }}
_sso_is_promoted: "{{ _sso_old_master == _sso_candidate and _sso_candidate_server.mastership | default('') == 'active' }}"
_sso_needs_restore: >-
  {{ not _sso_is_promoted and _sso_candidate_environment.current_key_id | default('', true) != ''
     and _sso_candidate_environment.current_key_id not in _sso_candidate_server.held_key_ids | default([], true) }}
# The state of all servers after the promotion or, in check mode, before it.
_sso_now: "{{ _sso_candidate_look | holdfast.sso.server_states(proof=__sso_proof | default({})) }}"
_sso_unproved: "{{ ([] if __sso_proof.server is defined else [_sso_candidate ~ ': ' ~ __sso_proof.msg]) + _sso_now.unproved }}"
# Why the master secret could not be restored on the candidate.
_sso_restore_faults: >-
  {{ ([] if _sso_restore_file is file else
      [_sso_candidate ~ ' holds no copy of the master secret ' ~ _sso_candidate_environment.current_key_id | default('', true)
       ~ ', and there is no backup of it in ' ~ _sso_backup_dir ~ ': bring one, or name it with -e sso_restore_file=FILE'])
     + ([_sso_candidate ~ ' needs a restore, and ' ~ _sso_credentials_next] if _sso_credentials_missing else []) }}
_sso_promotion_refusals: >-
  {{ _sso_candidate | holdfast.sso.promotion_errors(
       groups=groups, look=__sso_candidate_look | default({}), trial=__sso_dry_run | default({}), topology=sso_topology,
       database=sso_database_engine | default('postgresql'), moved=sso_cluster_database_resource, cluster=__sso_cluster.stdout | default(''),
       restore=_sso_restore_faults if _sso_needs_restore else [],
       expected_epoch=sso_expected_epoch | int if sso_expected_epoch is defined and sso_expected_epoch is not none else none) }}

# What to do about a lost master. This depends on the answer of a server that reaches the SSO database.
_sso_event_answer: >-
  {{ (_sso_status if _sso_status.environment | default(none) else {}) | holdfast.sso.failover_plan(
       groups=groups, topology=sso_topology, mode=sso_event_mode, environment=sso_environment | string,
       told=sso_event_environment | default(sso_environment, true) | string, is_asked_for=sso_expected_epoch is defined and sso_expected_epoch is not none) }}
_sso_event_witness: "{{ _sso_status.item }}"
_sso_event_master_acts: "{{ __sso_event_look.environment | default(none) | holdfast.sso.master_is_active }}"

# The next secret of a rotation. Empty in check mode, which makes no secret.
_sso_next_key_id: "{{ (__sso_prepared.secret | default({})).next_key_id | default('', true) }}"
_sso_is_rotating: "{{ _sso_next_key_id != '' or (__sso_prepared | default({})) is changed }}"

# The result of tasks/ask_one_server.yml: one server reports the state of all servers.
_sso_status: "{{ __sso_status.results | selectattr('server', 'defined') | last | default({}) }}"
_sso_status_candidates: "{{ (_sso_status.everywhere | default({}, true)).candidates | default([], true) }}"
_sso_promotion_command: >-
  ansible-playbook holdfast.sso.promote_master -i {{ ansible_inventory_sources | map('quote') | join(' -i ') }} -e sso_new_master=

# If Ansible prints results as YAML, a text keeps its lines. As JSON, it would be one long line with \n in it.
_sso_output_is_yaml: "{{ lookup('ansible.builtin.config', 'result_format', plugin_type='callback', plugin_name='default') == 'yaml' }}"
