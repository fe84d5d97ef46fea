---
# This file includes itself, so that the run shows its progress.
- name: Show the progress
  holdfast.sso._report:
    msg: "{{ _sso_rotation.left }} values are to be re-encrypted{{ _sso_rate_told }}"
  vars:
    _sso_rate: "{{ _sso_rotation.renewed / _sso_rotation.seconds if _sso_rotation.seconds | default(0) > 0 else 0 }}"
    _sso_rate_told: >-
      {{ (', ' ~ (_sso_rate | float) | round | int ~ ' a second, ' ~ (_sso_rotation.left / (_sso_rate | float)) | round | int ~ ' s left')
         if _sso_rate | float > 0 else '' }}
  run_once: true

- name: Re-encrypt
  holdfast.sso.master_secret:
    state: renewed
    rate: "{{ sso_rotate_rate }}"
    caller: "{{ _sso_master_operator }}"
  become: true
  delegate_to: "{{ _sso_current_master }}"
  run_once: true
  register: __sso_renewed

- name: Refuse to leave values under a retired secret
  holdfast.sso._refuse:
    reasons: >-
      {{ __sso_renewed.rotation.left }} values are still under a retired secret, so it stays in the keyring.
      {{ 'These cannot be decrypted, so write them again: ' ~ __sso_renewed.rotation.damaged ~ '. Then run' if __sso_renewed.rotation.damaged
         else 'Somebody was writing them. Run' }} this again
  run_once: true
  when: __sso_renewed.rotation.left > 0 and __sso_renewed.rotation.renewed == 0 and not ansible_check_mode

- name: Continue
  ansible.builtin.include_tasks: rotate/reencrypt.yml
  vars:
    _sso_rotation: "{{ __sso_renewed.rotation }}"
  when: __sso_renewed.rotation.left > 0 and not ansible_check_mode
