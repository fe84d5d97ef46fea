---
DOCUMENTATION:
  name: environment_summary
  short_description: "Internal: summarize what the servers of an environment say"
  version_added: 0.1.0
  author:
    - Holdfast maintainers (!UNKNOWN)
  description:
    - Lists the servers that answer and those that are enrolled, and chooses the server to which changes are sent.
  options:
    _input:
      description: For each host of the run, what M(holdfast.sso.server_info) returned, also if it failed.
      type: dict
      required: true
    removed:
      description: The server that is removed. It is not chosen.
      type: str
      default: ""
    added:
      description: The server that is added. It is chosen only if it is a server of the environment already.
      type: str
      default: ""
    present:
      description: The hosts that take part in the run.
      type: list
      elements: str
      default: []
    versions:
      description: The versions of C(ssod) that the hosts in O(present) had before the run.
      type: list
      elements: str
      default: []

EXAMPLES: |
  - name: Show which servers answer
    ansible.builtin.debug:
      msg: "{{ (looks | holdfast.sso.environment_summary).answering }}"

RETURN:
  _value:
    description:
      - C(answering) and C(enrolled) are names of servers, and C(environment) is what one of them says about the environment.
      - C(asked) is the server to which changes are sent. Servers with the keyring come first, and the master first of these. It is empty if
        no server can be asked.
      - C(left_behind) lists hosts that do not take part in the run, and that last had another version of C(ssod) than the others.
    type: dict
