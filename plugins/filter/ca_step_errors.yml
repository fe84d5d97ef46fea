---
DOCUMENTATION:
  name: ca_step_errors
  short_description: "Internal: list the reasons against a step of the replacement of the CA"
  version_added: 0.1.0
  author:
    - Holdfast maintainers (!UNKNOWN)
  description:
    - Checks that every server has completed the previous step. Each reason includes a solution. C(docs/operations/certificates.md) describes the steps.
  options:
    _input:
      description: The next step.
      type: str
      choices: [trust, issue, drop, undone]
      required: true
    groups:
      description: The groups of the inventory, each with its hosts.
      type: dict
      required: true
    looks:
      description: For each host of the run, what M(holdfast.sso.server_info) returned, also if it failed.
      type: dict
      required: true
    certificate:
      description: The state that the certificate of each server must have before the step, as M(holdfast.sso.server_info) returns it.
      type: dict
      required: true
    source:
      description: The C(sso_certificate_source).
      type: str
      default: environment_ca
    engine:
      description: The C(sso_database_engine).
      type: str
      default: postgresql
    database_trusts:
      description: Whether a database that somebody else manages trusts the new CA.
      type: bool
      default: false
    new_ca:
      description: The file with the certificate of the new CA.
      type: str
      default: ca-new.pem

EXAMPLES: |
  - name: Refuse the step, with every reason
    ansible.builtin.assert:
      that: _errors | length == 0
      fail_msg: "{{ _errors }}"
    vars:
      _errors: "{{ 'issue' | holdfast.sso.ca_step_errors(groups=groups, looks=looks, certificate={'authorities': hashes}) }}"

RETURN:
  _value:
    description: One sentence for each reason.
    type: list
    elements: str
