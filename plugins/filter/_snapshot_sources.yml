---
DOCUMENTATION:
  name: _snapshot_sources
  short_description: "Private: list the places in which one host looks for snapshots"
  version_added: 0.3.0
  author:
    - Holdfast maintainers (!UNKNOWN)
  description:
    - A place that C(sso_snapshot) names replaces all others.
    - Only the roles of this collection use this filter. It can change in any release.
  options:
    _input:
      description: The paths of C(sso_snapshot_places).
      type: list
      elements: str
      required: true
    wanted:
      description: The C(sso_snapshot).
      type: str
      required: true
    reads_remotes:
      description: Whether this host reads the remotes of rclone.
      type: bool
      required: true

EXAMPLES: |
  - name: Show the result
    ansible.builtin.debug:
      msg: "{{ ['/srv/snapshots'] | holdfast.sso._snapshot_sources('', true) }}"

RETURN:
  _value:
    description:
      - The arguments for C(ssoctl snapshot find).
    type: list
    elements: str
