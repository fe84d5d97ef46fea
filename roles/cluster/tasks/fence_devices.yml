---
# Every member asks, because any member may have to power off the others.
- name: Ask the other members' fence devices for their state
  holdfast.sso._fence_status:
  register: __sso_devices
  check_mode: false
  no_log: true

- name: Refuse a member that cannot be powered off
  holdfast.sso._fence_check:
  run_once: true
