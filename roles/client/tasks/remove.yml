---
# Runs on all servers. It revokes every key for which the client sso_removed_client has had a certificate.
- name: Refuse a play whose hosts do not run together
  holdfast.sso._require_lockstep:
  run_once: true

- name: Ask every server for its state
  ansible.builtin.include_role:
    name: holdfast.sso.server
    tasks_from: state/ask_servers
  vars:
    _sso_reads_revocations: true

- name: Read the copies of the client's certificates that the servers have
  holdfast.sso.tls_files:
    paths: ["{{ _sso_client_copies }}/{{ sso_removed_client | default('', true) | lower }}.pem"]
  register: __sso_client_copies
  failed_when: false  # nothing may prevent the revocation
  ignore_errors: true  # otherwise a dead host would end the play
  ignore_unreachable: true
  when: inventory_hostname in _sso_summary.answering

- name: Find the certificates of the client
  ansible.builtin.set_fact:
    _sso_client_removal: >-
      {{ '_client.removal.plan_removal' | holdfast.sso._decide(
           name=sso_removed_client | default('', true), groups=groups, pki_dir=_sso_client_directories.pki, asked=_sso_summary.asked | default('', true),
           found=hostvars[sso_removed_client | default('')].__sso_client_certificate.stdout | default(''),
           on_servers=ansible_play_hosts | map('extract', hostvars, ['__sso_client_copies', 'stdout']) | select('defined'),
           revoked=hostvars[_sso_summary.asked | default('', true)].__sso_info.revocations | default([]) | map(attribute='key')) }}
  run_once: true

- name: Refuse a removal that cannot work
  holdfast.sso.refuse:
    heading: the removal was refused, and nothing was changed
    reasons: "{{ _sso_client_removal.errors }}"
  run_once: true

- name: Revoke the certificates of the client
  ansible.builtin.command:
    argv: [/usr/sbin/runuser, -u, "{{ hostvars[_sso_summary.asked].sso_operator | default('root') }}", --,
           "{{ _sso_client_ssoctl }}", servers, revoke, --yes, "-"]
    stdin: "{{ item.value }}"
  loop: "{{ _sso_client_removal.to_revoke | dict2items }}"
  loop_control:
    label: "{{ item.key }}"
  delegate_to: "{{ _sso_summary.asked }}"
  run_once: true
  changed_when: true

- name: Wait until every server that has the database refuses these certificates
  holdfast.sso.server_info:
    revocations: true
    caller: "{{ sso_operator | default('root') }}"
  register: __sso_client_refusing
  until: __sso_client_refusing is failed or __sso_client_refusing.revocations | map(attribute='key') is superset(_sso_client_removal.all_keys)
  retries: 20
  delay: 1
  when: inventory_hostname in _sso_summary.answering and __sso_info.environment is truthy and not ansible_check_mode

- name: Name the servers that may not know of the removal
  holdfast.sso.refuse:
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
      - "next: take it out of the inventory, and run `ssoctl application users APP --remove certificate:{{ sso_removed_client | lower }}` for each application"
      - "if the host may be in the wrong hands: change the values below (docs/runbooks/exposure.md)"
  vars: *unconfirmed
  run_once: true
