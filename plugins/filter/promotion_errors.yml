---
DOCUMENTATION:
  name: promotion_errors
  short_description: "Internal: list the reasons against a promotion"
  version_added: 0.1.0
  author:
    - Holdfast maintainers (!UNKNOWN)
  description:
    - Compares what the new master says with the inventory, the cluster and the backups on the control node.
  options:
    _input:
      description: The host that is to be the master.
      type: str
      required: true
    groups:
      description: The groups of the inventory, each with its hosts.
      type: dict
      required: true
    look:
      description: What M(holdfast.sso.server_info) returned for the host, also if it failed.
      type: dict
      required: true
    trial:
      description: What M(holdfast.sso.master_server) returned for the host in check mode, also if it failed.
      type: dict
      default: {}
    topology:
      description: The C(sso_topology).
      type: str
      default: standby_promotion
    database:
      description: The C(sso_database_engine).
      type: str
      default: postgresql
    moved:
      description: The cluster resource that moves the database.
      type: str
      default: ""
    cluster:
      description: The output of C(crm_mon) on the host.
      type: str
      default: ""
    restore:
      description: The reasons why the master secret could not be restored on the host.
      type: list
      elements: str
      default: []
    expected_epoch:
      description: The epoch in which the promotion was requested (a number that rises with each change of the master).
      type: int
    hostvars:
      description: The variables of all hosts.
      type: dict
      default: {}
      version_added: 0.4.0
    obstacles:
      description: What would prevent a failover in the host's cluster.
      type: list
      elements: dict
      default: []
      version_added: 0.4.0
    is_left_out:
      description: Whether C(--limit) leaves the host out.
      type: bool
      default: false
      version_added: 0.4.0

EXAMPLES: |
  - name: Refuse the promotion, with every reason
    ansible.builtin.assert:
      that: _errors | length == 0
      fail_msg: "{{ _errors }}"
    vars:
      _errors: "{{ 'm2' | holdfast.sso.promotion_errors(groups=groups, look=look) }}"

RETURN:
  _value:
    description: One sentence for each reason.
    type: list
    elements: str
