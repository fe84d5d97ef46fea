---
# The commands with which tasks/recover_database.yml restores a dump as the SQLite database.
_sso_engine:
  user: "{{ _sso_user }}"
  properties: ["ReadWritePaths={{ _sso_state }}"]
  url: "sqlite:///{{ _sso_state }}/sso.db.recovery"
  present: "{ [ ! -e {{ _sso_state }}/sso.db ] || echo recovered; }"
  restore: |
    install --directory --owner={{ _sso_user }} --group={{ _sso_user }} --mode=0700 {{ _sso_state }}
    rm -f {{ _sso_state }}/sso.db.recovery*
    install --owner={{ _sso_user }} --group={{ _sso_user }} --mode=0600 {{ _sso_scratch }}/dump {{ _sso_state }}/sso.db.recovery
  # When the last process closes the database, it moves the changes from the journal (the -wal file) into the database file. Refuse to
  # continue if there still is a journal, because its changes would be lost.
  publish: |
    [ ! -s {{ _sso_state }}/sso.db.recovery-wal ]
    rm -f {{ _sso_state }}/sso.db.recovery-*
    sync {{ _sso_state }}/sso.db.recovery
    mv {{ _sso_state }}/sso.db.recovery {{ _sso_state }}/sso.db
