---
# Runs sso-prove on the dump or the snapshot in the scratch place, and writes the result to _sso_proof.
- name: Copy what opens the backup to the host
  ansible.builtin.import_tasks: proof/openers.yml

- name: Record how long the copying took
  ansible.builtin.set_fact:
    _sso_carried_seconds: "{{ (now().timestamp() - (_sso_carried_from | float)) | round(2) }}"

- name: Restore the dump and open it with the backup  # noqa: risky-shell-pipe
  # SELinux may not let systemd pass on an open file, so use a pipe. If cat fails, the proof refuses the incomplete input.
  ansible.builtin.shell: >-
    cat {{ _sso_proof_input | ansible.builtin.quote }} | {{ _sso_in_unit | map('ansible.builtin.quote') | join(' ') }}
    /usr/bin/python3 -I {{ _sso_scratch }}/sso-prove {{ _sso_proved_engine }} {{ _sso_prover }}
    --{{ _sso_opener.kind }}-file {{ sso_drill_sample | int }}
  vars:
    _sso_unit_properties: "{{ _sso_proof_limits }}"
    _sso_proof_input: "{{ _sso_fetched.file if _sso_proved_engine == 'snapshot' else _sso_scratch ~ '/dump' }}"
  register: __sso_proof_run
  changed_when: false
  failed_when: false  # the caller evaluates the result

- name: Record the result
  ansible.builtin.set_fact:
    _sso_proof: >-
      {{ '_master.restore.explain_proof' | holdfast.sso._decide(
           proof=__sso_proof_run.stdout | from_json if __sso_proof_run.rc == 0 else {'refused': _sso_words}, openers=_sso_opener,
           backup='' if _sso_proved_engine == 'snapshot' else _sso_proved_secret) }}
  vars:
    _sso_words: >-
      the proof did not run on {{ inventory_hostname }} (status {{ __sso_proof_run.rc }}; journalctl -u {{ _sso_proof_unit }} there says more):
      {{ (__sso_proof_run.stderr or __sso_proof_run.stdout) | trim }}
