---
# Run this after the dump and the backup of the master secret. They become a pair only after the proof that the backup opens the dump.
- name: Keep the dump if the backup opens it
  block:
    - name: Prove that the backup opens the dump
      holdfast.sso._drill:
        step: prove_pair
        dump: "{{ _sso_dumped.__sso_dump.directory }}/{{ _sso_dump_name }}"
        backup_sha256: "{{ groups['sso_servers'] | map('extract', hostvars, ['__sso_backup', 'backup', 'sha256']) | select('defined') | first }}"
      register: __sso_proved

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
        secret: "{{ __sso_proved.secret }}"
        proof: "{{ __sso_proved.answer }}"
      register: __sso_pair

    - name: Report
      holdfast.sso._report:
        msg:
          - "{{ __sso_pair.directory }}: a dump of the SSO database and a backup of the master secret that opens it"
          - "  tested in a scratch place on {{ inventory_hostname }}: the backup decrypts {{ __sso_proved.answer.proof.opened }} of
            {{ __sso_proved.answer.proof['values'] }} values (applications: {{ __sso_proved.answer.proof.applications | length }})"
          - "next: copy this directory to a second place. Copy the files that open the backup ({{ __sso_proved.openers | join(', ') }}) to a third place"
  rescue:
    - name: Keep no dump without a backup that opens it
      ansible.builtin.import_tasks: discard_dump.yml
