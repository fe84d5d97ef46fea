---
- name: Refuse to restart any server if one would lose its only keyring
  holdfast.sso._refuse:
    reasons: "{{ _sso_services | map(attribute='refusal') }}"
  run_once: true

- name: Restart outdated servers one at a time, the master last
  holdfast.sso._ssod_service:
    state: restarted  # switches the version, and waits until the server works as before
  delegate_to: "{{ item }}"
  loop: "{{ _sso_services | selectattr('needs_restart') | sort(attribute='restart_rank,name') | map(attribute='name') }}"
  loop_control:
    break_when: __sso_restarts is failed or __sso_restarts is unreachable
  run_once: true
  register: __sso_restarts
