---
# Runs on all servers. It checks whether the server sso_new_server can be added, and changes nothing.
- name: Ask every server for its state
  ansible.builtin.import_tasks: ask_servers.yml
  vars:
    _sso_reads_revocations: true

- name: Refuse an addition that cannot work
  holdfast.sso.refuse:
    heading: the addition was refused, and nothing was changed
    reasons: "{{ sso_new_server | default('', true) | holdfast.sso.addition_errors(groups=groups, looks=_sso_infos) + _sso_group_errors }}"
  run_once: true

# A clone of a server has the same private key. Removing one of the two would also revoke the other's certificate.
- name: Record which private keys the new server cannot keep
  ansible.builtin.set_fact:
    sso_certificate_refused_keys: "{{ _sso_revoked + _sso_used_elsewhere }}"
  vars:
    _sso_revoked: "{{ hostvars[_sso_asked].__sso_info.revocations | default([], true) | map(attribute='key') | list }}"
    _sso_used_elsewhere: >-
      {{ _sso_infos | dict2items | rejectattr('key', 'equalto', sso_new_server) | map(attribute='value.server.certificate.key', default='') | select | list }}
