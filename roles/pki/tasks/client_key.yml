---
# A client's rights go by its name. So the old machine of a rebuilt host would have them too.
- name: Record the new key on a server, and revoke the earlier ones
  holdfast.sso._client_access:
    name: "{{ inventory_hostname }}"
    state: present
    new: "{{ __sso_signed.key_change.new }}"
    known: "{{ __sso_signed.key_change.known }}"
    caller: "{{ hostvars[_sso_key_recorder].sso_operator | default('root') }}"
    may_be_down: true
  become: true
  delegate_to: "{{ _sso_key_recorder }}"
  loop: "{{ groups['sso_servers'] | default([]) }}"
  loop_control:
    loop_var: _sso_key_recorder
    break_when: __sso_key_record.revoked is defined
  register: __sso_key_record
  failed_when: false  # another server may work, and the next task reports it

- name: Refuse a new key while the earlier ones may be valid
  holdfast.sso._refuse:
    heading: >-
      {{ inventory_hostname }} gets no certificate, because no server could revoke its earlier keys. That needs a login to one server that
      reaches the SSO database. Correct one of these causes, and run this again
    reasons: >-
      {{ __sso_key_record.results | map(attribute='_sso_key_recorder') | zip(__sso_key_record.results | map(attribute='msg')) | map('join', ': ')
         or ['the inventory has no host in the group sso_servers'] }}
  when: __sso_key_record.results | selectattr('revoked', 'defined') is falsy
