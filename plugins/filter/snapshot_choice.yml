---
DOCUMENTATION:
  name: snapshot_choice
  short_description: "Internal: choose the snapshot for a drill"
  version_added: 0.2.0
  author:
    - Holdfast maintainers (!UNKNOWN)
  description:
    - Prefers a place outside the servers, and of those the one with the newest snapshot.
  options:
    _input:
      description: The C(sso_snapshot).
      type: str
      required: true
    asked:
      description: The results of a loop of M(holdfast.sso.server_info) over servers.
      type: list
      elements: dict
      required: true
    listing:
      description: The output of C(ssoctl snapshot list --json), if the input is only a name.
      type: str
      default: ""
    abouts:
      description: The paths of the files C(FILE.about.json) of the backups. They name the environment if no server does.
      type: list
      elements: str
      default: []

EXAMPLES: |
  - name: Show the result
    ansible.builtin.debug:
      msg: "{{ '' | holdfast.sso.snapshot_choice(asked.results) }}"

RETURN:
  _value:
    description: >-
      The C(source) for C(ssoctl snapshot fetch), the C(host) that reads it (empty for the control node), the C(place) if it is a server, and the
      C(environment_id). If there is nothing to test, C(source) is empty, and C(reason) says why.
    type: dict
