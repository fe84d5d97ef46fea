---
major_changes:
  - site.yml - adopt the present rights once, when all servers run this version, show them, and make the servers check rights. Read the list.
    To adopt rights again, as after going back one version, run it with C(-e sso_adopt_rights=true).
minor_changes:
  - rights_adoption - new module that signs the rows without a valid signature. Check mode lists them.
  - server_info - return C(rights).
  - server - sign an enrolment that has no valid signature. If such an enrolment is that of a standby, C(may_become_master) is required.
  - server role - enrol a new server through a server that has the keyring. The role logs in to that host, even if it is not part of the play.
  - backup_environment.yml - record in C(manifest.json) whether rights were checked. Keep this file beside the dump, because C(recover.yml) reads it.
