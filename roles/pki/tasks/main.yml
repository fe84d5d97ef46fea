---
- name: Refuse a play whose hosts do not run together
  holdfast.sso._require_lockstep:
    allow_serial: true
  run_once: true

- name: Compare this host with the environment's CA
  when: sso_certificate_source == 'environment_ca'
  block:
    - name: Make sure that the environment's CA is on the control node
      ansible.builtin.import_tasks: authority.yml

    - name: Check whether this host needs a new certificate
      ansible.builtin.import_tasks: issue.yml
      vars:
        _sso_signing_request: ""
      # In check mode before the first run, there is no CA, and the host may not have cryptography yet.
      when: _sso_ca_certificate is file

# The hosts may include different files, so the order of these files must not matter.
- name: Give this host a certificate of the environment's CA, or your own
  vars:
    _sso_contents:
      - predict              # only this step, in check mode on a new server
      - files                # only this step, if sso_certificate_source is `files`. If the files are on the host, a timer installs renewed ones
      - renewal_remove       # if the host still has the timer that installs your own certificates
      - replace_refused_key  # if sso_certificate_refused_keys is set
      - certificate          # if the check above has found something to renew (issue.yml), or the key has other permissions
      - install_crl          # for PostgreSQL, once a certificate is revoked
    _sso_due: >-
      {{ '_pki.steps.certificate_steps' | holdfast.sso._decide(
           source=sso_certificate_source, ca_certificate=_sso_ca_certificate, found=__sso_found.stdout_lines | default([]),
           is_complete=__sso_signed.complete | default(false), has_refused_keys=sso_certificate_refused_keys | holdfast.sso.as_list is truthy,
           key=dict(path=_sso_certificate_key, mode=_sso_certificate_key_mode, owner=sso_certificate_owner | string, group=sso_certificate_group | string),
           is_predicted=_sso_predicts_certificate | default(false),
           renewal_timer=_sso_renewal_files.timer, has_crl=sso_certificate_takes_crl | bool and _sso_crl_content != '') }}
  ansible.builtin.include_tasks: "{{ _sso_pki_step }}.yml"
  loop: "{{ _sso_contents | select('in', _sso_due) }}"
  loop_control:
    loop_var: _sso_pki_step
