---
# Changes only the control node. Each server of the play has its state in __sso_info.
- name: Move the replacement of the CA to its next step, if that is due
  holdfast.sso._ca:
    act: step
  run_once: true
