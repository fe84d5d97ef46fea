---
- name: Compare this host with the environment's CA
  when: sso_certificate_source == 'environment_ca'
  block:
    - name: Make sure that the environment's CA is on the control node
      ansible.builtin.import_tasks: authority.yml

    - name: Check whether this host has the right key, certificate and CA
      ansible.builtin.import_tasks: issue.yml
      vars:
        _sso_signing_request: ""
      # In check mode before the first run, there is no CA, and the host may not have cryptography yet.
      when: _sso_ca_certificate is file

# The hosts may include different files, so the order of these files must not matter.
- name: Give this host a certificate of the environment's CA, or your own
  ansible.builtin.include_tasks: "{{ _sso_pki_step }}.yml"
  loop: "{{ ['files'] if sso_certificate_source == 'files' else _sso_pki_steps | dict2items | selectattr('value') | map(attribute='key') }}"
  loop_control:
    loop_var: _sso_pki_step
  vars:
    _sso_has_refused_keys: "{{ sso_certificate_refused_keys | holdfast.sso.as_list | length > 0 }}"
    _sso_key_header: "== {{ _sso_certificate_key_mode[1:] }} {{ sso_certificate_owner }} {{ sso_certificate_group }} {{ _sso_certificate_key }}"
    _sso_pki_steps:
      renewal_remove: "{{ _sso_renewal_files.timer in __sso_found.stdout }}"
      replace_refused_key: "{{ _sso_ca_certificate is file and _sso_has_refused_keys }}"
      certificate: >-
        {{ _sso_ca_certificate is file and not _sso_has_refused_keys and not (__sso_signed.complete and _sso_key_header in __sso_found.stdout_lines) }}
      install_crl: "{{ sso_certificate_takes_crl | bool and _sso_crl_content != '' }}"
