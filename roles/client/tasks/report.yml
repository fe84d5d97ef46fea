---
- name: Show the deliveries of all hosts
  holdfast.sso._report:
    msg: "{{ _sso_client_lines }}"
  vars:
    _sso_client_lines: >-
      {{ '_client.report.report_lines' | holdfast.sso._decide(hosts=ansible_play_hosts_all, remaining=ansible_play_hosts, hostvars=hostvars) }}
  run_once: true
  when: _sso_client_lines is truthy
