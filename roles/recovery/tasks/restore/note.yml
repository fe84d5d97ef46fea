---
- name: Refuse rows without signatures, unless they are to be adopted
  holdfast.sso._refuse:
    heading: the restore was refused, and the SSO database was not changed
    reasons: "{{ _sso_unsigned_reasons }}"
  run_once: true
  when: _sso_opened._sso_proof.proof.unsigned and not _sso_adopts

# The note has all that a later run needs to complete this one. _sso_opened are the variables of the host that has made the proof.
- name: Record what is restored
  ansible.builtin.set_fact:
    _sso_new_note:
      request: "{{ _sso_restore.request }}"
      began: "{{ now().timestamp() }}"
      min_epoch: "{{ _sso_restore.environments[_sso_proved.environment_id].min_epoch }}"
      environment_id: "{{ _sso_proved.environment_id }}"
      source: "{{ _sso_origin.source }}"
      taken_at: "{{ _sso_origin.taken_at }}"
      warnings: "{{ _sso_origin.warnings }}"
      applications: "{{ _sso_proved.applications | length }}"
      content: "{{ _sso_proved.content }}"
      key_ids: "{{ _sso_proved.key_ids }}"
      backup:
        path: "{{ _sso_origin.secret }}"
        key_ids: "{{ _sso_proved.backup_key_ids }}"
        protection: "{{ _sso_opened._sso_secret_protection | default(_sso_secret_protection) }}"
  vars:
    _sso_proved: "{{ _sso_opened._sso_proof.proof }}"
  run_once: true
