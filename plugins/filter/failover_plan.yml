---
DOCUMENTATION:
  name: failover_plan
  short_description: "Internal: choose the standby that replaces a lost master"
  version_added: 0.1.0
  author:
    - Holdfast maintainers (!UNKNOWN)
  description:
    - Lists the standbys that could become the master now, in the order of the inventory, and the reasons against a promotion.
  options:
    _input:
      description: What M(holdfast.sso.server_info) returned for a server that reaches the SSO database. Empty if there is none.
      type: dict
      required: true
    groups:
      description: The groups of the inventory, each with its hosts.
      type: dict
      required: true
    topology:
      description: The C(sso_topology).
      type: str
      default: standby_promotion
    mode:
      description: The C(sso_event_mode).
      type: str
      default: ask
    environment:
      description: The C(sso_environment).
      type: str
      default: default
    told:
      description: The environment that the alert names. By default, that of the inventory.
      type: str
    is_asked_for:
      description: Whether a person has confirmed the promotion, by entering the present epoch (a number that each new master raises).
      type: bool
      default: false
    hostvars:
      description: The variables of all hosts.
      type: dict
      default: {}
      version_added: 0.4.0

EXAMPLES: |
  - name: Show which standby would become the master
    ansible.builtin.debug:
      msg: "{{ (look | holdfast.sso.failover_plan(groups=groups)).standbys | first }}"

RETURN:
  _value:
    description: C(refusals) has one sentence for each reason to do nothing. C(standbys) has the names of the possible new masters.
    type: dict
