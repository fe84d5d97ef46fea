---
# Run this after the dump and the backup of the master secret. They become a pair only after the proof that the backup opens the dump.
- name: Load the names of the dump and the backup
  ansible.builtin.set_fact:
    _sso_pair_part: "{{ _sso_dumped._sso_pair_part }}"
    _sso_dumped_at: "{{ _sso_dumped._sso_dumped_at }}"
    _sso_dump_here: "{{ _sso_dumped.__sso_dump_here.stat }}"
    _sso_pair_backup: "{{ groups['sso_servers'] | map('extract', hostvars, ['__sso_backup', 'backup']) | select('defined') | first }}"
  vars:
    _sso_dumped: "{{ hostvars[groups['_sso_dumped'] | first] }}"

- name: Record which two files are the pair
  ansible.builtin.set_fact:
    _sso_proved_engine: "{{ sso_database_engine }}"
    _sso_proved_dump: "{{ _sso_pair_part }}/{{ _sso_dump_name }}"
    _sso_proved_secret: "{{ _sso_pair_secret.path }}"
    _sso_secret_protection: "{{ _sso_pair_secret.protection }}"
  vars:
    _sso_pair_secret: "{{ _sso_secret_backups | selectattr('sha256', 'equalto', _sso_pair_backup.sha256) | first }}"

- name: Refuse a backup that cannot be opened for a test
  ansible.builtin.assert:
    that: _sso_openers_missing | length == 0
    fail_msg: "{{ _sso_openers_next }}. Without it, the role cannot test that the backup opens this dump: provide it, and run this again"
    quiet: true

- name: Prove that the backup opens the dump
  ansible.builtin.include_tasks: prove.yml

- name: Keep the pair on the control node
  delegate_to: localhost
  vars: &control_node
    ansible_connection: local
    ansible_python_interpreter: "{{ ansible_playbook_python }}"
    ansible_become: false
  block:
    - name: Refuse the pair if the backup does not open the dump
      ansible.builtin.assert:
        that: _sso_proof.proof is defined
        fail_msg: >-
          the backup {{ _sso_proved_secret | basename }} does not open the dump that was made before it, so nothing was kept of {{ _sso_dumped_at }}:
          {{ _sso_proof.refused | default('') }}. Run this again. If it happens again, see `ssoctl secret show` on the master
        quiet: true

    - name: Keep the dump private
      ansible.builtin.file:
        path: "{{ _sso_proved_dump }}"
        mode: "0600"

    - name: Copy the backup next to the dump
      ansible.builtin.copy:
        src: "{{ _sso_proved_secret }}{{ item }}"
        dest: "{{ _sso_pair_part }}/secret.age{{ item }}"
        mode: "0600"
      loop: ["", .about.json]

    - name: Write the description of both
      ansible.builtin.copy:
        content: "{{ _sso_manifest | to_nice_json(sort_keys=false) }}\n"
        dest: "{{ _sso_pair_part }}/manifest.json"
        mode: "0600"
      vars:
        _sso_manifest:
          format: holdfast environment backup 1
          made_at: "{{ _sso_dumped_at }}"
          environment: "{{ sso_environment }}"
          environment_id: "{{ _sso_proof.proof.environment_id }}"
          current_key_id: "{{ _sso_proof.proof.current_key_id }}"
          key_ids: "{{ _sso_proof.proof.key_ids }}"
          rights_checked: >-
            {{ true in groups['sso_servers'] | map('extract', hostvars) | map(attribute='__sso_look.rights.ever_checked', default=false) }}
          database:
            file: "{{ _sso_dump_name }}"
            engine: "{{ sso_database_engine }}"
            sha256: "{{ _sso_dump_here.checksum }}"
            bytes: "{{ _sso_dump_here.size }}"
            schema_revision: "{{ _sso_proof.proof.schema_revision }}"
          secret:
            file: secret.age
            sha256: "{{ _sso_pair_backup.sha256 }}"
            key_ids: "{{ _sso_proof.proof.backup_key_ids }}"
            protection: "{{ _sso_secret_protection }}"

    - name: Give the pair its final name
      ansible.builtin.command:
        argv: ["{{ ansible_playbook_python }}", -c, "import os, sys; os.rename(sys.argv[1], sys.argv[2])", "{{ _sso_pair_part }}",
               "{{ _sso_pair_part | regex_replace('\\.part$', '') }}"]
      changed_when: true
  rescue:
    - name: Remove an incomplete pair
      ansible.builtin.file:
        path: "{{ _sso_pair_part }}"
        state: absent

    - name: Report why there is no pair
      ansible.builtin.fail:
        msg: "{{ ansible_failed_result.msg }}"

- name: Report
  ansible.builtin.debug:
    msg:
      - "{{ _sso_pair_part | regex_replace('\\.part$', '') }}: a dump of the SSO database and a backup of the master secret that opens it"
      - "  tested in a scratch place on {{ inventory_hostname }}: the backup decrypts {{ _sso_proof.proof.opened }} of
        {{ _sso_proof.proof['values'] }} values (applications: {{ _sso_proof.proof.applications | length }})"
      - "next: copy this directory to a second place. Copy the files that open the backup ({{ _sso_opener_files | join(', ') }}) to a third place"
