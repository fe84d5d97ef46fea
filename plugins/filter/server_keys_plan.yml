---
DOCUMENTATION:
  name: server_keys_plan
  short_description: "Internal: plan the list of the servers' keys"
  version_added: 0.2.0
  author:
    - Holdfast maintainers (!UNKNOWN)
  description:
    - With your own CA, C(ssod) recognizes other servers by a list of their public keys. C(docs/operations/certificates.md) describes it.
  options:
    _input:
      description: For each server, its certificate, followed by its present list. Empty for a server that did not answer.
      type: dict
      required: true
    services:
      description: For each host of PostgreSQL or Prometheus, the certificates of these services.
      type: dict
      required: true
    needs_list:
      description: Whether to keep a list even if the environment's CA has marked the certificates of all servers.
      type: bool
      required: true
    enrolled:
      description: The enrolled servers, whose listed keys stay even if the inventory lacks them. V(none) if they are not known.
      type: list
      elements: str
      default: []
      version_added: 0.4.0

EXAMPLES: |
  - name: Show the list for one server
    ansible.builtin.debug:
      msg: "{{ {'m1': lookup('ansible.builtin.file', 'm1.pem')} | holdfast.sso.server_keys_plan(services={}, needs_list=true) }}"

RETURN:
  _value:
    description: The plan.
    type: dict
    contains:
      content:
        description: The list. Empty if the servers need none.
        type: str
      outdated:
        description: The servers that have another list.
        type: list
        elements: str
      missed:
        description: The servers that did not answer, or have no certificate.
        type: list
        elements: str
      errors:
        description: A message for each key that C(ssod) shares with another service.
        type: list
        elements: str
