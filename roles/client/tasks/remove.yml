---
# Runs on all servers. It revokes every key of the client sso_removed_client, and takes its name out of all applications and roles.
- name: Refuse a play whose hosts do not run together
  holdfast.sso._require_lockstep:
  run_once: true

- name: Ask every server for its state
  ansible.builtin.include_role:
    name: holdfast.sso.server
    tasks_from: state/ask_servers

- name: Find the certificates of the client
  ansible.builtin.set_fact:
    _sso_client_removal: >-
      {{ '_client.removal.plan_removal' | holdfast.sso._decide(
           name=sso_removed_client | default('', true), groups=groups, pki_dir=_sso_client_directories.pki, asked=_sso_summary.asked | default('', true),
           found=hostvars[sso_removed_client | default('')].__sso_client_certificate.stdout | default('')) }}
  run_once: true

- name: Refuse a removal that cannot work
  holdfast.sso._refuse:
    heading: the removal was refused, and nothing was changed
    reasons: "{{ _sso_client_removal.errors }}"
  run_once: true

- name: Revoke the keys of the client, and take its name out of all lists
  holdfast.sso._client_access:
    name: "{{ sso_removed_client }}"
    state: absent
    known: "{{ _sso_client_removal.known }}"
    caller: "{{ hostvars[_sso_summary.asked].sso_operator | default('root') }}"
  delegate_to: "{{ _sso_summary.asked }}"
  run_once: true
  register: __sso_client_removed

- name: Wait until every server that has the database refuses these certificates
  holdfast.sso.server_info:
    revocations: true
    caller: "{{ sso_operator | default('root') }}"
  register: __sso_client_refusing
  until: __sso_client_refusing is failed or __sso_client_refusing.revocations | map(attribute='key') is superset(__sso_client_removed.revoked)
  retries: 20
  delay: 1
  when: inventory_hostname in _sso_summary.answering and __sso_info.environment is truthy and not ansible_check_mode

- name: Name the servers that may not know of the removal
  holdfast.sso._refuse:
    reasons: []
    warnings:
      - >-
        {{ _sso_unconfirmed | join(', ') }}: not confirmed. A server that runs without the SSO database still gives {{ sso_removed_client }} values.
        Next: stop ssod there, or bring its database back
  vars: &unconfirmed
    _sso_unconfirmed: >-
      {{ [] if ansible_check_mode else _sso_summary.enrolled | difference(ansible_play_hosts | map('extract', hostvars)
           | selectattr('__sso_client_refusing.revocations', 'defined') | map(attribute='inventory_hostname')) | sort }}
  run_once: true
  when: _sso_unconfirmed is truthy

- name: Say what is left to do
  holdfast.sso._report:
    msg:
      - >-
        {{ sso_removed_client }} {{ 'would get' if ansible_check_mode else 'gets' }} nothing from now on{{
        ', EXCEPT perhaps from ' ~ _sso_unconfirmed | join(', ') if _sso_unconfirmed else '' }}.
        It keeps the files and credentials that it has; those below /run last until its next boot.
      - >-
        it {{ 'would be' if ansible_check_mode else 'was' }} taken out of:
        {{ __sso_client_removed.taken_out_of | join(', ') or 'nothing, because no application or role has its name' }}
      - >-
        next: take it out of the inventory, and out of your own tasks that name certificate:{{ sso_removed_client | lower }}{{
        '' if __sso_client_removed.revoked else '. No key of it is known: if you have its certificate, run `ssoctl servers revoke FILE` on a server' }}
      - "if the host may be in the wrong hands: change the values below (docs/runbooks/exposure.md)"
  vars: *unconfirmed
  run_once: true
