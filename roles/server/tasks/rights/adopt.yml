---
# Runs on all servers. It lists the rows that have no valid signature, and signs them only with sso_adopt_rights.
- name: Ask which servers can sign
  holdfast.sso.server_info:
    caller: "{{ sso_operator }}"
  become: true
  register: __sso_rights
  failed_when: false  # one server is enough

- name: Choose the server that checks the rows
  holdfast.sso._signer:
  run_once: true
  register: __sso_signer

- name: Adopt the rows that are not signed, or only list them
  holdfast.sso.rights_adoption:
    servers: "{{ groups['sso_servers'] }}"
    caller: "{{ hostvars[__sso_signer.server].sso_operator | default(sso_operator) }}"
  become: true
  delegate_to: "{{ __sso_signer.server }}"
  run_once: true
  check_mode: "{{ ansible_check_mode or not sso_adopt_rights | bool }}"
  diff: false  # the next task shows the rows
  register: __sso_adoption
  changed_when: sso_adopt_rights | bool and __sso_adoption is changed

- name: Show the rows that were not signed
  holdfast.sso._report:
    msg: "{{ [_sso_heading] + __sso_adoption.adoption.lines }}"
  vars:
    _sso_heading: >-
      {{ ('these rights would be adopted' if ansible_check_mode else 'these rights were adopted') ~ '. Check them, and withdraw what you did not grant'
         if sso_adopt_rights | bool else
         'these rows have no valid signature, and were not adopted. Delete what you did not grant. To adopt the rest, run this again with'
         ~ ' -e sso_adopt_rights=true' }}
  run_once: true
  when: __sso_adoption.adoption.lines | length > 0
