---
DOCUMENTATION:
  name: recovery_errors
  short_description: "Internal: list the reasons against the recovery of an environment"
  version_added: 0.1.0
  author:
    - Holdfast maintainers (!UNKNOWN)
  description:
    - Checks the files on the control node, the inventory, and whether the hosts are empty. Each reason includes a solution.
  options:
    _input:
      description: The dump of the SSO database, a file on the control node.
      type: str
      required: true
    secret:
      description: The backup of the master secret, a file on the control node.
      type: str
      required: true
    groups:
      description: The groups of the inventory, each with its hosts.
      type: dict
      required: true
    kind:
      description: The database engine that wrote the dump, and the major version of PostgreSQL. Empty if the file is not a dump.
      type: str
      default: ""
    sha256:
      description: The SHA-256 of the dump.
      type: str
      default: ""
    opener_fault:
      description: What is missing to open the backup. Empty if nothing is missing.
      type: str
      default: ""
    topology:
      description: The C(sso_topology).
      type: str
      default: standby_promotion
    engine:
      description: The C(sso_database_engine).
      type: str
      default: postgresql
    version:
      description: The major version of PostgreSQL that would restore the dump. V(0) if it is not known.
      type: int
      default: 0
    holds:
      description: For each host, the parts of an environment that it already has, and the SHA-256 of the dump that they belong to.
      type: dict
      default: {}
    snapshot:
      description: The C(sso_recover_snapshot). With it, the dump and the backup need not exist yet.
      type: str
      default: ""
    rclone_config:
      description: The configuration of rclone, a file on the control node.
      type: str
      default: ""
    has_files:
      description: Whether C(sso_recover_dump) or C(sso_recover_secret) is set.
      type: bool
      default: false

EXAMPLES: |
  - name: Refuse the recovery, with every reason
    ansible.builtin.assert:
      that: _errors | length == 0
      fail_msg: "{{ _errors }}"
    vars:
      _errors: "{{ '/backup/database.dump' | holdfast.sso.recovery_errors(secret='/backup/secret.age', groups=groups) }}"

RETURN:
  _value:
    description: One sentence for each reason.
    type: list
    elements: str
