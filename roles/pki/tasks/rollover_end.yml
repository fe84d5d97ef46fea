---
- name: End the replacement after its last step, and show the progress
  holdfast.sso._ca:
    act: end
  run_once: true
