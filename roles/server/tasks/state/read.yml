---
- name: Read the state of ssod, of its files and of its unit
  holdfast.sso.host_state:
    read: "{{ _sso_state_to_read }}"
    distribution: "{{ sso_distribution }}"
    known: "{{ _sso_known_state | default(omit, true) }}"
  register: __sso_state
