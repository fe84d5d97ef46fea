---
# Runs on the one host with the SSO database. It restores the dump, and prepares it for the new servers. The database gets its real name
# only at the end. If a run is interrupted before that, the next run does all of this again.
- name: Load the commands for this kind of database
  ansible.builtin.include_vars: "engines/{{ sso_database_engine }}.yml"

- name: Find the PostgreSQL cluster
  ansible.builtin.include_role:
    name: holdfast.sso.database
    tasks_from: gather_state
    public: true
  when: sso_database_engine == 'postgresql'

- name: Check whether it is recovered already
  ansible.builtin.shell: "cd / && {{ _sso_engine.present }}"
  register: __sso_recovered
  changed_when: false

- name: Recover the SSO database
  vars:
    _sso_unit_properties: "{{ ['User=' ~ _sso_engine.user] + _sso_engine.properties }}"
  when: "'recovered' not in __sso_recovered.stdout_lines"
  block:
    - name: Make sure that there is a suitable ssod
      ansible.builtin.import_tasks: proof/prepare.yml

    - name: Copy the files to this host
      ansible.builtin.copy:
        src: "{{ item.src }}"
        dest: "{{ _sso_scratch }}/{{ item.dest }}"
        owner: "{{ item.owner }}"
        group: root
        mode: "0600"
      loop:
        - {src: "{{ _sso_recover_dump }}", dest: dump, owner: root}
        - {src: "{{ _sso_recover_secret }}", dest: secret.age, owner: "{{ _sso_engine.user }}"}
      loop_control:
        label: "{{ item.dest }}"
      changed_when: false
      diff: false

    - name: Restore the dump, under another name
      ansible.builtin.shell: "set -eu; umask 077; cd /\n{{ _sso_engine.restore }}"
      changed_when: true

    - name: Migrate it to this version
      ansible.builtin.command:
        argv: [/usr/sbin/runuser, -u, "{{ _sso_engine.user }}", --, "{{ _sso_prover }}", database, migrate, --database, "{{ _sso_engine.url }}"]
        chdir: /
      changed_when: true

    - name: Copy what opens the backup to the host
      ansible.builtin.import_tasks: proof/openers.yml

    - name: Prove that the backup opens it
      ansible.builtin.command:
        argv: "{{ _sso_opening + ['exec ' ~ _sso_words, _sso_prover, 'secret', 'prove'] + _sso_opened_with }}"
        stdin: "-"  # any text, so that systemd gets a pipe, as in proof/run.yml
      register: __sso_recovery_proof
      changed_when: false
      failed_when: false  # the next task reports it, with the names of the files on the control node

    - name: Refuse a backup that does not open it
      holdfast.sso._refuse:
        heading: the recovery was refused, and there is no environment yet
        reasons: >-
          {{ _sso_recover_secret }} does not open {{ _sso_recover_dump }}:
          {{ ('_master.restore.explain_proof' | holdfast.sso._decide(
                proof={'refused': __sso_recovery_proof.stderr ~ __sso_recovery_proof.stdout}, openers=_sso_opener, backup=_sso_recover_secret)).refused }}
      when: __sso_recovery_proof.rc != 0

    - name: Refuse the folder of another environment
      holdfast.sso._refuse:
        heading: the recovery was refused. Take the CA of this folder off the new hosts (docs/operations/removal.md)
        reasons: >-
          {{ '_folder.environment_id.recovery_folder_errors' | holdfast.sso._decide(
               backup_dir=_sso_backup_dir, environment_id=(__sso_recovery_proof.stdout | from_json).environment_id) }}

    - name: Refuse rows without signatures, unless they are to be adopted
      holdfast.sso._refuse:
        heading: the recovery was refused, and there is no environment yet
        reasons: "{{ _sso_unsigned_reasons }}"
      when: (__sso_recovery_proof.stdout | from_json).unsigned and not _sso_adopts

    - name: Check which of its groups exist here
      ansible.builtin.command:
        argv: "{{ ['getent', 'group', '--'] + _sso_groups_needed }}"
      delegate_to: "{{ item }}"
      loop: "{{ groups['sso_servers'] }}"
      register: __sso_groups
      changed_when: false
      failed_when: __sso_groups.rc not in [0, 2]
      vars: &needed
        _sso_principals: "{{ (__sso_recovery_proof.stdout | from_json).principals }}"
        _sso_names: "{{ dict(_sso_principals | zip(_sso_principals)) | combine(sso_recover_principals | holdfast.sso.as_dict) }}"
        _sso_renamed: "{{ _sso_principals | map('extract', _sso_names) | unique | sort }}"
        _sso_groups_needed: "{{ _sso_renamed | select('match', 'group:') | map('regex_replace', '^group:', '') | list }}"
      when: _sso_groups_needed | length > 0

    - name: Refuse the recovery if the new hosts lack groups
      holdfast.sso._refuse:
        heading: "the recovery was refused, and there is no environment yet: some groups that have rights do not exist on the new hosts"
        reasons: >-
          {{ _sso_groups_missing | list
             + ['create these groups on the hosts, or give them other names in sso_recover_principals ({"group:OLD": "group:NEW"}); then run this again'] }}
      when: _sso_groups_missing | length > 0
      vars:
        <<: *needed
        _sso_groups_missing: >-
          {%- set missing = [] -%}
          {%- for found in __sso_groups.results | default([]) -%}
          {%- for group in _sso_groups_needed if group not in found.stdout_lines | default([]) | map('split', ':') | map('first') -%}
          {%- set _ = missing.append(found.item ~ ' has no group ' ~ group) -%}
          {%- endfor -%}
          {%- endfor -%}
          {{ missing }}

    - name: Copy what opens the backup to the host again
      ansible.builtin.import_tasks: proof/openers.yml

    - name: Prepare it for the new servers
      ansible.builtin.command:
        argv: >-
          {{ _sso_opening + ['exec ' ~ _sso_words ~ ' --principals -', _sso_prover, 'database', 'recover'] + _sso_opened_with
             + (['--adopt-rights'] if _sso_adopts else []) }}
        stdin: "{{ sso_recover_principals | holdfast.sso.as_dict | to_json }}"
      register: __sso_taken
      changed_when: true

    - name: Show the adopted rights
      holdfast.sso._report:
        msg: "{{ ['these rights were adopted. Check them, and withdraw what you did not grant'] + (__sso_taken.stdout | from_json).adopted }}"
      when: (__sso_taken.stdout | from_json).adopted | length > 0

    # If the run is interrupted, the next one needs this file. The last step of the recovery deletes it.
    - name: Record what was recovered
      ansible.builtin.copy:
        content: "{{ _sso_recovered | to_json }}\n"
        dest: "{{ _sso_recovery_note }}"
        owner: root
        group: root
        mode: "0600"
      diff: false
      vars:
        _sso_recovered:
          proof: "{{ __sso_recovery_proof.stdout | from_json }}"
          taken: "{{ __sso_taken.stdout | from_json }}"
          began: "{{ _sso_recovery_began | float }}"

    - name: Give it its real name
      ansible.builtin.shell: "set -eu; cd /\n{{ _sso_engine.publish }}"
      changed_when: true
  always:
    - name: Remove the scratch place and the keys
      ansible.builtin.import_tasks: proof/clean_up.yml
