---
DOCUMENTATION:
  name: ca_step_is_due
  short_description: "Internal: say whether a step of the replacement of the CA is due"
  version_added: 0.1.0
  author:
    - Holdfast maintainers (!UNKNOWN)
  description:
    - Compares the next step with the current one, and with what the operator wants. C(docs/operations/certificates.md) describes the steps.
  options:
    _input:
      description: The next step.
      type: str
      choices: [trust, issue, drop, undone]
      required: true
    step:
      description: The current step. Empty if the CA is not being replaced.
      type: str
      required: true
    undo:
      description: Whether to go back to the old CA.
      type: bool
      default: false
    drop:
      description: Whether to stop trusting the old CA.
      type: bool
      default: false
    renew:
      description: Whether to start to replace the CA.
      type: bool
      default: false

EXAMPLES: |
  - name: Show whether servers get certificates of the new CA now
    ansible.builtin.debug:
      msg: "{{ 'issue' | holdfast.sso.ca_step_is_due(step='trust') }}"

RETURN:
  _value:
    description: Whether the replacement moves to this step now.
    type: bool
