---
- name: Show what a run would do
  ansible.builtin.debug:
    msg: >-
      {{ inventory_hostname }} would get this version of ssoctl, a certificate, {{ _sso_client_config }} and these deliveries:
      {{ _sso_client_checked.deliveries | map(attribute='name') | join(', ') or 'none' }}. Its rights and the placeholders cannot be checked yet
  changed_when: true
