---
DOCUMENTATION:
  name: server_plan
  short_description: "Internal: decide what ssod needs to run with its configuration"
  version_added: 0.2.0
  author:
    - Holdfast maintainers (!UNKNOWN)
  description:
    - Compares the files, the unit and the enrolment of a server with the wanted ones.
  options:
    _input:
      description: The result of M(holdfast.sso.host_state).
      type: dict
      required: true
    installation:
      description: The result of P(holdfast.sso.install_plan#filter).
      type: dict
      required: true
    files:
      description: The wanted files, each with C(dest), C(mode), C(owner), C(group) and C(read_by).
      type: list
      elements: dict
      required: true
    contents:
      description: The content of each of these files.
      type: list
      elements: str
      required: true
    enrolment:
      description: The C(name), C(address) and C(may_become_master), or V(none) if the server is enrolled later.
      type: dict
      required: true
    sealing_provider:
      description: The C(sso_sealing_provider).
      type: str
      required: true
    sealing_files:
      description: The files of this kind of sealing.
      type: list
      elements: str
      required: true
    old_sealing_files:
      description: Files of other kinds of sealing on the host.
      type: list
      elements: str
    has_snapshot_work:
      description: Whether places for snapshots must be checked, or their files removed.
      type: bool
    lists_keys:
      description: Whether the servers need a list of their keys.
      type: bool
    keeps_certificate:
      description: Whether it is certain that this run has not changed the certificate.
      type: bool
    is_added:
      description: Whether the run only adds this server.
      type: bool
    check_mode:
      description: Whether this is a run in check mode.
      type: bool
    only_files:
      description: Whether to leave out every step that needs the SSO database, or that starts C(ssod).
      type: bool
      default: false
      version_added: 0.3.0

EXAMPLES: |
  - name: Show what must be done
    ansible.builtin.debug:
      msg: "{{ state | holdfast.sso.server_plan(**wanted) }}"

RETURN:
  _value:
    description: The C(steps) and the C(files) to write. C(changed) says whether one of these files needs a restart.
    type: dict
