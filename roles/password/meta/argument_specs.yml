---
argument_specs:
  main:
    short_description: Change a password in its target and in Holdfast
    version_added: 0.3.0
    description:
      - Stores a new value as pending, lets your tasks set and test it, and then makes it current (docs/guide/change-a-password.md).
      - Your tasks run on this host, with C(no_log). They get the fields to set or test in C(sso_values), and the current ones in C(sso_current).
      - The role sends its own requests through the first SSO server that can write.
    author: Holdfast maintainers
    options:
      sso_entry:
        description: The configuration, as C(APPLICATION/NAME).
        type: str
        default: ""
      sso_apply:
        description: A file on the control node, with tasks that give the target the password in C(sso_values).
        type: str
        default: ""
      sso_test:
        description: A file on the control node, with tasks that log in with C(sso_values). They must fail for a wrong password.
        type: str
        default: ""
      sso_generate:
        description: "The fields that get a new value. An item is a name, or a rule such as C({name: password, length: 20, characters: printable})."
        type: list
        elements: raw
        default: [password]
      sso_accounts:
        description: Two accounts that alternate. The run changes the password of the one that is not in use, and then switches to it.
        type: list
        elements: str
        default: []
      sso_unchecked_hosts:
        description:
          - With O(sso_accounts), the hosts that may read the value, and that need not answer or be in the inventory. They can be locked out.
          - Also the hosts whose deliveries are stopped, and the units that load the value through a grant. You restart those yourself.
        type: list
        elements: str
        default: []
      sso_account_field:
        description: The field with the name of the account.
        type: str
        default: user
      sso_test_current:
        description: Whether the current value must log in before a change begins. Turn this off for a password that has expired.
        type: bool
        default: true
      sso_resume:
        description: Take over a pending value that another run has claimed. That run must have ended.
        type: bool
        default: false
      sso_discard:
        description: Change nothing in the target, and discard the pending value if the current one logs in.
        type: bool
        default: false
      sso_operator:
        description: Unix user who sends the requests of playbooks to C(ssod).
        type: str
        default: root
