---
- name: Fail if another run has replaced the new master already
  holdfast.sso.refuse:
    heading: "{{ _sso_candidate }} was the master only for a moment"
    reasons: "{{ '_master.promotion_steps.overruled_errors' | holdfast.sso._decide(host=_sso_candidate, info=__sso_proof) }}"
  run_once: true

- name: Check whether a former plain server has a key for snapshots
  holdfast.sso.master_state_info:
    caller: "{{ _sso_candidate_operator }}"
  become: true
  delegate_to: "{{ _sso_candidate }}"
  run_once: true
  register: __sso_promoted_state
  failed_when: false  # the last task reports an ssod that does not answer
  when: (_sso_promotion.becomes_standby or not _sso_promotion.is_listed) and not ansible_check_mode

- name: Report, and fail if a server cannot encrypt or a secret is still missing
  holdfast.sso._report:
    msg: "{{ lookup('ansible.builtin.template', 'promotion.txt.j2') }}"
    heading: >-
      {{ _sso_candidate }} is the master, but
      {{ 'these servers do not encrypt and decrypt. See `systemctl status ssod` there' if _sso_failing_servers else 'the backup has not helped' }}
    errors: "{{ _sso_failing_servers or ([_sso_missing_secret] if _sso_lacks_secret else []) }}"
  vars:
    _sso_failing_servers: >-
      {{ [] if ansible_check_mode else
         ([] if __sso_proof.server is defined else [_sso_candidate ~ ': ' ~ __sso_proof.msg])
         + (__sso_candidate_look | holdfast.sso.server_states(proof=__sso_proof)).unproved
         + '_master.promotion_steps.cut_off_errors' | holdfast.sso._decide(host=_sso_candidate, plan=_sso_promotion, info=__sso_proof) }}
    _sso_lacks_secret: "{{ sso_restore_file | default('') is truthy and __sso_proof.rollback.missing_key_ids | default([]) is truthy }}"
    _sso_missing_secret: >-
      {{ _sso_candidate }} is the master, but still lacks the master secret {{ __sso_proof.rollback.missing_key_ids | join(', ') }}. See the report
      above, and run this again with a backup that has it (docs/runbooks/rolled-back.md)
  run_once: true
