---
- name: Refuse a play whose hosts do not run together
  holdfast.sso._require_lockstep:
  run_once: true

- name: Refuse what cannot work
  ansible.builtin.include_tasks: check/preflight.yml
  when: not _sso_is_checked  # site.yml has checked all hosts

- name: Install ssod
  ansible.builtin.import_tasks: install/main.yml

- name: Warn of a master or a standby that the inventory lists as a plain server
  holdfast.sso.refuse:
    reasons: []
    warnings: "{{ ansible_play_batch | map('extract', hostvars, '_sso_reason_to_keep') | select('defined') | select }}"
  run_once: true

- name: Configure and run ssod
  when: not _sso_is_predicting  # check mode stops on a host that lacks this version
  block:
    - name: Give this server a certificate
      ansible.builtin.include_role:
        name: holdfast.sso.pki

    - name: Decide which of the next steps have work
      ansible.builtin.import_tasks: configure/plan.yml

    - name: Configure and run ssod
      vars:
        _sso_contents:
          - configure/server_keys     # if the certificates do not say which of them are for ssod
          - sealing/create_key        # if systemd-creds seals the keyring, and the key is missing
          - sealing/token             # if a PKCS#11 token seals it
          - sealing/unbind            # in an upgrade
          - configure/snapshots       # if snapshots have more places, or files of snapshots must go
          - configure/files           # if ssod.toml, the unit or the rotation of the audit log differs
          - version/check             # if another version is the current one
          - version/migrate           # if the schema is old, or anything above has changed
          - version/refuse_migration  # in add_server.yml
          - version/switch            # if ssod is stopped, and another version is the current one
          - run/start                 # if ssod is stopped or disabled
          - run/restart               # if ssod runs with another version or configuration. A new certificate only needs a reload
          - enrol/find_signer         # if this server has no keyring
          - enrol/elsewhere           # if this server has no keyring, and another one has
          - enrol/here                # if the enrolment differs, or anything above has changed
          - run/confirm               # after restarts: every server must reach the master again
          - version/prune             # if the host has more than two versions
          - sealing/remove_old_key    # if another kind of sealing has left its key
      ansible.builtin.include_tasks:
        file: "{{ _sso_due.file }}"
        apply:
          when: inventory_hostname in _sso_due.hosts
      loop: >-
        {{ '_server.plan.server_steps' | holdfast.sso._decide(names=ansible_play_batch, hostvars=hostvars, variable='_sso_plan',
             has_signer=_sso_possible_signers | length > 0, order=_sso_contents) }}
      loop_control:
        loop_var: _sso_due
        label: "{{ _sso_due.file }}"

- name: Adopt the rows that are not signed
  ansible.builtin.include_tasks: rights/adopt.yml
  when: sso_adopt_rights | bool and not _sso_awaits_restore
