---
DOCUMENTATION:
  name: closed_ports
  short_description: "Internal: name the closed ports between the hosts"
  version_added: 0.2.0
  author:
    - Holdfast maintainers (!UNKNOWN)
  description:
    - One sentence names all hosts that cannot reach a port.
  positional: reachable, firewalls_are_open
  options:
    _input:
      description: For each host, its C(closed_ports), whether it C(is_set_up), whether it C(has_firewalld), and whether this run C(opens_firewalld) there.
      type: dict
      required: true
    reachable:
      description: The hosts that are known to run. The ports of other hosts do not count.
      type: list
      elements: str
      required: true
    firewalls_are_open:
      description: Whether this run has opened firewalld already. Before that, the ports of such hosts do not count.
      type: bool
      default: false

EXAMPLES: |
  closed: "{{ {'m1': state.host} | holdfast.sso.closed_ports(ansible_play_hosts) }}"

RETURN:
  _value:
    description: The lists C(errors), for needed ports from or to a host that is not set up yet, and C(warnings), for the others.
    type: dict
