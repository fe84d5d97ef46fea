---
DOCUMENTATION:
  name: _restore_plan
  short_description: "Private: plan a run of restore_database.yml"
  version_added: 0.3.0
  author:
    - Holdfast maintainers (!UNKNOWN)
  description:
    - Decides whether the run may start, which server fills the database, and what an interrupted run has left to do.
    - Only the roles of this collection use this filter. It can change in any release.
  options:
    _input:
      description: For each host of the run, the result of M(holdfast.sso.host_state).
      type: dict
      required: true
    groups:
      description: The groups of the inventory.
      type: dict
      required: true
    now:
      description: The present time, in seconds since 1970.
      type: float
      required: true
    topology:
      description: The C(sso_topology).
      type: str
      default: standby_promotion
    engine:
      description: The C(sso_database_engine).
      type: str
      default: postgresql
    snapshot:
      description: The C(sso_snapshot).
      type: str
      default: ""
    dump:
      description: The C(sso_recover_dump).
      type: str
      default: ""
    replace:
      description: The C(sso_replace_database).
      type: bool
      default: false
    newer_rows:
      description: The C(sso_newer_rows).
      type: str
      default: auto

EXAMPLES: |
  - name: Show the result
    ansible.builtin.debug:
      msg: "{{ states | holdfast.sso._restore_plan(groups=groups, now=now().timestamp()) }}"

RETURN:
  _value:
    description:
      - C(errors) are the reasons against the run. If there is one, the other members are missing.
      - C(server) fills the database, and C(is_master) says whether it is the master now.
      - C(note) is what an interrupted run has recorded, if that run has filled the database. Otherwise, it is empty.
      - C(request) has the arguments of this run, for a new note.
      - C(newer_rows) says what to do with the newer rows of the local copies. It is V(restore), V(keep) or V(discard).
      - C(snapshot_hosts) look for snapshots. C(saved_places) is what the servers remember of the places.
      - C(ledger_hosts) have the ledgers to read.
      - C(environments) has the C(key_ids) that each environment of the ledgers requires, and the C(min_epoch) of its restored database.
      - C(sets_up_database) says whether PostgreSQL must be set up. C(silent_members) are the hosts of a cluster that do not answer.
    type: dict
