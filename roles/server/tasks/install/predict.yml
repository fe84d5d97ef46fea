---
- name: Show what a run would do
  ansible.builtin.debug:
    msg: >-
      {{ inventory_hostname ~ ' would be brought from ssod ' ~ _sso_version_before ~ ' to ' ~ _sso_wheels.version ~ ', and restarted in its turn, if '
           ~ _sso_wheels.version ~ ' works on the SSO database: it is not installed yet, and cannot be asked'
         if _sso_version_before not in ['', _sso_wheels.version]
         else inventory_hostname ~ ' would get ssod ' ~ _sso_wheels.version ~ ', a certificate, a sealing key, ' ~ _sso_config
           ~ ' and the unit ssod.service; it would be started and enrolled as ' ~ sso_address }}
  changed_when: true
