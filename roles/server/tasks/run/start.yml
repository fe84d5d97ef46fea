---
- name: Start ssod, now and at boot
  holdfast.sso._start_ssod:
    state: started
