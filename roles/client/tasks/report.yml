---
- name: Show the deliveries of all hosts
  ansible.builtin.debug:
    msg: "{{ _sso_client_lines | join(_sso_client_newline) if _sso_client_output_is_yaml else _sso_client_lines }}"
  vars:
    _sso_client_lines: >-
      {{ '_client.report.report_lines' | holdfast.sso._decide(hosts=ansible_play_hosts_all, remaining=ansible_play_hosts, hostvars=hostvars) }}
    _sso_client_newline: "\n"
    _sso_client_output_is_yaml: "{{ lookup('ansible.builtin.config', 'result_format', plugin_type='callback', plugin_name='default') == 'yaml' }}"
  run_once: true
  when: _sso_client_lines is truthy
