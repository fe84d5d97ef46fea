---
- name: Load the variables of the CA
  ansible.builtin.include_role:
    name: holdfast.sso.pki
    tasks_from: preflight
    public: true

- name: End the replacement after all servers have taken its last step
  ansible.builtin.include_role:
    name: holdfast.sso.pki
    tasks_from: rollover_end
  when: _sso_ca_step in ['', 'drop']

- name: Show the progress of the replacement
  holdfast.sso._report:
    msg: >-
      {{ 'the environment has one CA: no replacement is under way. It is still valid for ' ~ _sso_ca_days_left ~ ' days'
         if _sso_ca_step == '' or ansible_check_mode
         else 'every server uses a certificate of the new CA, and both CAs are trusted. Give the programs that connect over TLS certificates of'
              ~ ' the new CA (' ~ _sso_pki_dir ~ '/ca-new.pem), and let them trust it. Then run this with -e sso_ca_drop=true to stop trusting'
              ~ ' the old CA. To go back instead, run undo_rotate_ca.yml' }}
  run_once: true
