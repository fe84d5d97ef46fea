---
- name: Remove the scratch place, and what opens the backup
  holdfast.sso.scratch_place:
    path: "{{ _sso_scratch }}"
    credentials: "{{ _sso_credentials_on_host }}"
    unit: "{{ _sso_proof_unit }}"
    state: absent
  changed_when: false
