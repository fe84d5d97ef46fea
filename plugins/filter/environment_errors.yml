---
DOCUMENTATION:
  name: environment_errors
  short_description: "Internal: list the reasons why a run of site.yml must not start"
  version_added: 0.2.0
  author:
    - Holdfast maintainers (!UNKNOWN)
  description:
    - Checks whether the groups of the inventory fit together, and whether they fit the hosts and the SSO database. Each error includes a
      solution.
  options:
    _input:
      description: The groups of the inventory, each with its hosts.
      type: dict
      required: true
    looks:
      description:
        - For each host of the run, the result of M(holdfast.sso.server_info), or a result that says that the host is unreachable.
        - Without it, only the groups are compared with each other.
      type: dict
    topologies:
      description: For each host of the run, its C(sso_topology).
      type: dict
      default: {}
    managed:
      description: The hosts on which Pacemaker manages the master.
      type: list
      elements: str
      default: []
    parts:
      description:
        - For each host, a list of what it has. V(keyring) is a sealed copy of the master secret, V(sqlite) an SSO database that its C(ssod)
          uses, and V(postgresql) any PostgreSQL.
        - V(ledger) is a ledger with a master secret. V(database), V(empty database) and V(other database) say what a server has found at the
          URL of the inventory. V(postgresql database) and V(no postgresql database) say whether a host's PostgreSQL has an SSO database.
      type: dict
      default: {}
    engine:
      description: The C(sso_database_engine).
      type: str
      default: postgresql
    database_address:
      description: The C(sso_database_address).
      type: str
      default: ""
    sources:
      description: The inventories, as given to C(ansible-playbook) with C(-i).
      type: list
      elements: str
      default: []
    silent:
      description: Hosts outside the run that were asked, and did not answer.
      type: list
      elements: str
      default: []
      version_added: 0.3.0
    backup_dir:
      description: The C(sso_backup_dir).
      type: str
      default: ""
      version_added: 0.3.0
    may_be_new:
      description: The C(sso_environment_is_new).
      type: bool
      default: false
      version_added: 0.3.0
    lost:
      description: The members that the run gives up. They may be enrolled, and missing from the inventory.
      type: list
      elements: str
      default: []
      version_added: 0.4.0
    restores_database:
      description: Whether the run restores the SSO database. Then the database may be empty, and servers may have left the inventory.
      type: bool
      default: false
      version_added: 0.3.0

EXAMPLES: |
  - name: Refuse an inventory that contradicts the environment
    ansible.builtin.assert:
      that: _sso_errors | length == 0
      fail_msg: "{{ _sso_errors }}"
    vars:
      _sso_errors: "{{ groups | holdfast.sso.environment_errors(looks=looks, topologies=topologies) }}"

RETURN:
  _value:
    description: One sentence for each error.
    type: list
    elements: str
