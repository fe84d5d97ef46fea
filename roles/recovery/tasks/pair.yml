---
# Run this after the dump and the backup of the master secret. They become a pair only after the proof that the backup opens the dump.
- name: Keep the dump if the backup opens it
  vars:
    _sso_pair_backup: "{{ groups['sso_servers'] | map('extract', hostvars, ['__sso_backup', 'backup']) | select('defined') | first }}"
    _sso_pair_secret: "{{ _sso_secret_backups | selectattr('sha256', 'equalto', _sso_pair_backup.sha256) | first }}"
    _sso_proved_engine: "{{ sso_database_engine }}"
    _sso_proved_dump: "{{ _sso_dumped.__sso_dump.directory }}/{{ _sso_dump_name }}"
    _sso_proved_secret: "{{ _sso_pair_secret.path }}"
  block:
    - name: Record what opens the backup
      ansible.builtin.set_fact:
        _sso_secret_protection: "{{ _sso_pair_secret.protection }}"

    - name: Refuse a backup that cannot be opened for a test
      holdfast.sso._refuse:
        reasons: "{{ _sso_opener.error }}. Without it, the role cannot test that the backup opens this dump: provide it, and run this again"
      when: _sso_opener.error != ''

    - name: Prove that the backup opens the dump
      ansible.builtin.import_tasks: proof/dump.yml

    - name: Keep the dump, the backup and their description on the control node
      holdfast.sso.environment_backup:
        act: keep
        directory: "{{ _sso_dumped.__sso_dump.directory }}"
        engine: "{{ sso_database_engine }}"
        environment: "{{ sso_environment | string }}"
        dump:
          file: "{{ _sso_dump_name }}"
          host: "{{ _sso_dumped.__sso_dump.host }}"
          made_at: "{{ _sso_dumped.__sso_dump.made_at }}"
          sha256: "{{ (_sso_dumped.__sso_dumped.stdout_lines | last).split()[0] }}"
        secret: "{{ _sso_pair_secret }}"
        proof: "{{ _sso_proof }}"
      register: __sso_pair

    - name: Report
      holdfast.sso._report:
        msg:
          - "{{ __sso_pair.directory }}: a dump of the SSO database and a backup of the master secret that opens it"
          - "  tested in a scratch place on {{ inventory_hostname }}: the backup decrypts {{ _sso_proof.proof.opened }} of
            {{ _sso_proof.proof['values'] }} values (applications: {{ _sso_proof.proof.applications | length }})"
          - "next: copy this directory to a second place. Copy the files that open the backup ({{ _sso_opener.files | join(', ') }}) to a third place"
  rescue:
    - name: Keep no dump without a backup that opens it
      ansible.builtin.import_tasks: discard_dump.yml
