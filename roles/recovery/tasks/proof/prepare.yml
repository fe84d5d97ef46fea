---
- name: Make an empty scratch place, and check whether this host has a suitable ssod
  holdfast.sso.scratch_place:
    path: "{{ _sso_scratch }}"
    credentials: "{{ _sso_credentials_on_host }}"
    unit: "{{ _sso_proof_unit }}"
    programs:
      sso-prove: "{{ lookup('ansible.builtin.file', 'sso-prove', rstrip=false) }}"
      sso-dump-kind: "{{ lookup('ansible.builtin.file', 'sso-dump-kind', rstrip=false) }}"
      ledger.json: "{{ _sso_ledgers }}"
  register: __sso_scratch
  changed_when: false

- name: Install ssod there, if the host has no suitable one
  ansible.builtin.include_tasks: proof/install_ssod.yml
  when: not __sso_scratch.has_ssod

- name: Record the path of ssoctl, and when the copying of files begins
  ansible.builtin.set_fact:
    _sso_carried_from: "{{ now().timestamp() }}"
    _sso_prover: "{{ '/opt/ssod' if __sso_scratch.has_ssod else _sso_scratch ~ '/ssod' }}/current/bin/ssoctl"
