---
# Runs on all servers. It decides whether the replacement of the CA can go on to the step sso_ca_to. Every server must have completed the
# previous step: a server that is down would come back with a certificate or a CA that the others no longer trust.
- name: Refuse a play whose hosts do not run together
  holdfast.sso._require_lockstep:
  run_once: true

- name: Ask every server for its state
  ansible.builtin.import_tasks: state/ask_servers.yml

- name: Load the variables of the CA
  ansible.builtin.include_role:
    name: holdfast.sso.pki
    tasks_from: preflight
    public: true

- name: Decide whether this step is due
  ansible.builtin.set_fact:
    _sso_ca_step_is_due: >-
      {{ sso_certificate_source == 'environment_ca' and '_pki.rollover.ca_step_is_due' | holdfast.sso._decide(
           to=sso_ca_to,
           step=_sso_ca_step, undo=sso_ca_undo | default(false) | bool, drop=sso_ca_drop | default(false) | bool,
           renew=_sso_ca_step == '' and (sso_ca_rotate | default('', true) == 'now' or _sso_ca_days_left | int < sso_ca_renew_days | int)) }}
  run_once: true

- name: Refuse the next step of the CA
  holdfast.sso._refuse:
    heading: the step "{{ sso_ca_to }}" was refused; the replacement of the CA stays in the step "{{ _sso_ca_step or 'none' }}"
    reasons: >-
      {{ '_pki.rollover.ca_step_errors' | holdfast.sso._decide(
           to=sso_ca_to,
           groups=groups, looks=_sso_infos, certificate=_sso_required_certificate if sso_certificate_source == 'environment_ca' else {},
           source=sso_certificate_source, engine=sso_database_engine,
           database_trusts=sso_ca_database_trusts | default(false) | bool, programs_trust=sso_ca_programs_trust | default(false) | bool,
           pki_dir=_sso_pki_dir, program_dir=sso_program_dir | default(sso_control_dir ~ '/programs') | holdfast.sso.full_path)
         + '_checks.environment.environment_errors' | holdfast.sso._decide(groups=groups, sources=ansible_inventory_sources | default([], true)) }}
  vars:
    # What the certificate of each server must have before the step.
    _sso_required_issuer: "{{ {'issuer': _sso_ca_hash[_sso_ca_issuer]} if sso_ca_to in ['drop', 'undone'] else {} }}"
    _sso_required_certificate: "{{ {'authorities': _sso_ca_hashes} | combine(_sso_required_issuer) }}"
  run_once: true
  when: sso_certificate_source != 'environment_ca' or _sso_ca_step_is_due

- name: Warn that a replacement is under way already
  holdfast.sso._refuse:
    reasons: []
    warnings:
      - >-
        this run makes no new CA: it continues the replacement by {{ _sso_pki_dir }}/ca-new.pem. If somebody whom you do not trust has its key,
        run undo_rotate_ca.yml, and then this again
  run_once: true
  when: sso_ca_to == 'trust' and _sso_ca_step != '' and sso_ca_rotate | default('', true) == 'now'

- name: Make the next CA
  ansible.builtin.include_role:
    name: holdfast.sso.pki
    tasks_from: rollover_make
  when: _sso_ca_step_is_due and sso_ca_to == 'trust' and _sso_ca_step == ''

- name: Take the next step of the CA
  ansible.builtin.include_role:
    name: holdfast.sso.pki
    tasks_from: rollover
  when: _sso_ca_step_is_due

- name: Record whether the hosts must take this step, now or again
  ansible.builtin.set_fact:
    _sso_ca_applies: "{{ _sso_ca_step == sso_ca_to or (sso_ca_to == 'undone' and _sso_ca_step == '') }}"
