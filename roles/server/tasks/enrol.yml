---
- name: Enrol this server through one that has the keyring
  holdfast.sso._enrolment:
    name: "{{ inventory_hostname }}"
    address: "{{ _sso_host.wanted_addresses.address }}"
    may_become_master: "{{ _sso_host.may_become_master }}"
  become: true
  delegate_to: "{{ _sso_signer }}"
