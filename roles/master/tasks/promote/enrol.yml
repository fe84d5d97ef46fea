---
- name: Enrol the server as a standby
  become: true
  delegate_to: "{{ _sso_candidate }}"
  run_once: true
  module_defaults:
    group/holdfast.sso.sso:
      caller: "{{ _sso_candidate_operator }}"
  block:
    # This also makes the server ask the others for removals, and seal the keyring.
    - name: Test the activation again, with the master secret in place
      holdfast.sso.master_server:
        state: active
      check_mode: true
      changed_when: false
      failed_when: false  # a later task reports this, and says what has changed already
      register: __sso_second_dry_run

    - name: Read the enrolment, now that the server can verify it
      holdfast.sso.server_info:
      register: __sso_verified

    - name: Refuse a server that cannot be the master
      holdfast.sso.refuse:
        heading: "{{ _sso_candidate }} runs as a standby, but this run does not promote it"
        reasons: >-
          {{ '_promotion.steps.enrolment_errors' | holdfast.sso._decide(host=_sso_candidate, info=__sso_verified, dry_run=__sso_second_dry_run) }}

    - name: Sign the enrolment as a standby's
      holdfast.sso.server:
        name: "{{ _sso_candidate }}"
        address: "{{ (__sso_verified.servers | selectattr('name', 'eq', _sso_candidate) | first).address }}"
        may_become_master: true
