---
DOCUMENTATION:
  name: _join_ledgers
  short_description: "Private: put the ledgers of several servers into one file"
  version_added: 0.3.0
  author:
    - Holdfast maintainers (!UNKNOWN)
  description:
    - C(ssoctl) reads this file with the option C(--ledger). A ledger contains no key.
    - Only the roles of this collection use this filter. It can change in any release.
  options:
    _input:
      description: The results of M(ansible.builtin.slurp) for the files C(ledger.json).
      type: list
      elements: dict
      required: true

EXAMPLES: |
  - name: Show the result
    ansible.builtin.debug:
      msg: "{{ read.results | holdfast.sso._join_ledgers }}"

RETURN:
  _value:
    description:
      - The content of the file.
    type: str
