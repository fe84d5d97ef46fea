---
- name: Make the CA, if there is none
  holdfast.sso._ca:
    act: make
  run_once: true
