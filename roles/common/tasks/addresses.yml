---
- name: Test each new address from the hosts that would use it
  holdfast.sso._address_proof:
    may_be_down: true
    changes: "{{ _sso_source.changes }}"
    listeners: "{{ _sso_source.listeners }}"
  delegate_to: "{{ _sso_source.host }}"
  loop: "{{ _sso_plan.address_proofs }}"
  loop_control:
    loop_var: _sso_source
    label: "{{ _sso_source.host }}"
    break_when: __sso_address_proofs.problems | default([]) is truthy
  run_once: true
  register: __sso_address_proofs
  # One broken client must not stop a fleet. It tests the address again before it uses it.
  failed_when: __sso_address_proofs is failed and _sso_source.host in groups['sso_servers']
  vars:
    _sso_host_is: wanted

- name: Refuse an address that does not work
  holdfast.sso._refuse:
    heading: "{{ _sso_refusal_heading }}"
    reasons: "{{ ['on ' ~ _sso_last_proof._sso_source.host ~ ', '] | product(_sso_last_proof.problems | default([])) | map('join') }}"
  run_once: true
  vars:
    _sso_last_proof: "{{ __sso_address_proofs.results | last }}"
