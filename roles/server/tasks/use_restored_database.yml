---
# Runs on the server that has filled the SSO database. If its ssod has found the restored database by itself, it keeps running.
- name: Ask ssod whether it reaches the restored database
  holdfast.sso.server_info:
    caller: "{{ sso_operator }}"
  register: __sso_reaching
  failed_when: false  # ssod may be stopped, or may never have run

- name: Restart ssod with the new configuration
  holdfast.sso._ssod_service:
    state: restarted
    force: true
  when: __sso_reaching.environment.epoch | default(0) < _sso_min_epoch | int or not __sso_reaching.server.may_become_master
