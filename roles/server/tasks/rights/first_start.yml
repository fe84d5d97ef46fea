---
# Runs on the servers that have no ssod.toml yet, after enrol/find_signer.yml has asked the other servers.
- name: Record whether this server checks rights from its first start
  ansible.builtin.set_fact:
    _sso_rights_check: "{{ 'on' if _sso_checks and not _sso_starts_unchecked else 'off' }}"
  vars:
    _sso_checks: >-
      {{ '_preflight.rights.new_server_checks_rights' | holdfast.sso._decide(answers=__sso_asked.results | default([]), servers=groups['sso_servers'],
           hostvars=hostvars) }}
