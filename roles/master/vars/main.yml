---
_sso_ssoctl: /opt/ssod/current/bin/ssoctl
_sso_backup_dir: "{{ sso_backup_dir | holdfast.sso.full_path }}"
# The name of the environment as a part of a file's name. It may be CUSTOMER/PLACE.
_sso_environment_in_file: "{{ sso_environment | string | replace('/', '-') }}"
_sso_backup_on_host: "{{ sso_backup_host_dir }}/{{ _sso_environment_in_file }}.age"
# Secret files on a host are only in memory, so that no disk keeps them.
_sso_credential_on_host: /run/holdfast-credential
_sso_shares_on_host: /run/holdfast-shares

# The server that a promotion makes the master. Without sso_new_master, the promotion is refused, but Ansible needs a host for that too.
_sso_candidate: "{{ sso_new_master | default(inventory_hostname, true) }}"
_sso_candidate_operator: "{{ hostvars[_sso_candidate].sso_operator | default(sso_operator) }}"

# Short names for what the inventory says.
_sso_is_cluster: "{{ sso_topology != 'standby_promotion' }}"
_sso_initial_master: "{{ (groups['sso_master'] | default([]) or groups['sso_servers']) | first }}"
_sso_backup_shares: "{{ sso_backup_shares | holdfast.sso.as_dict }}"
_sso_backup_copies: "{{ sso_backup_copies | holdfast.sso.as_list }}"
# A delegated task uses the variables of the play's host, and not those of the host that it is delegated to.
_sso_master_operator: "{{ hostvars[_sso_current_master].sso_operator | default(sso_operator) }}"
# Check mode has not written ssod.toml. So if the role server has run on the master, the inventory says whether snapshots would be on.
_sso_snapshot_server: "{{ _sso_current_master }}"
_sso_predicted_snapshots: >-
  {{ hostvars[_sso_snapshot_server].sso_snapshots | default(true) | bool
     if ansible_check_mode and hostvars[_sso_snapshot_server]._sso_install.is_predicted | default(true) is false else omit }}

# Short names for the plan of tasks/plan.yml. In check mode, a new environment has no master yet.
_sso_current_master: "{{ __sso_master_plan.master | default(none) }}"
_sso_kept_backup: "{{ __sso_master_plan.kept_backup }}"
_sso_snapshot_key_takers: "{{ __sso_master_plan.standbys }}"
_sso_copies_snapshot_key: >-
  {{ __sso_master_plan.needs_snapshot_key_copies or (__sso_made_snapshot_key | default({}) is changed and __sso_master_plan.standbys is truthy) }}
_sso_has_copies: "{{ _sso_copies_snapshot_key or _sso_backup_copies | length > 0 or _sso_state_takers | length > 0 }}"
_sso_backup_recipients: "{{ [_sso_new_shares.recipient] if _sso_new_shares is defined else __sso_master_plan.recipients }}"

# Short names for the results of other tasks. _sso_status is the answer of tasks/ask_one_server.yml.
_sso_answers: "{{ __sso_status.results | selectattr('server', 'defined') }}"
_sso_status: "{{ (_sso_answers | selectattr('environment') | sort(attribute='environment.epoch', reverse=true) + _sso_answers) | first | default({}) }}"
# The next secret of a rotation. Empty in check mode, which makes no secret.
_sso_next_key_id: "{{ (__sso_prepared.secret | default({})).next_key_id | default('', true) }}"
_sso_is_rotating: "{{ _sso_next_key_id != '' or (__sso_prepared | default({})) is changed }}"
