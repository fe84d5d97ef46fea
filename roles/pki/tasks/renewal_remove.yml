---
- name: Stop looking for renewed certificates
  holdfast.sso._certificate:  # noqa: args[module]  its action has other options
    step: remove_timer
  notify: sso certificate changed
