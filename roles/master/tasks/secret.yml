---
- name: Refuse to sign the enrolment of a server that is not in the inventory
  ansible.builtin.assert:
    that: _sso_unknown | length == 0
    fail_msg: >-
      no master secret was made, because it would be given to servers that the inventory does not name: {{ _sso_unknown | join(', ') }}. If such a
      server is yours, add it to the inventory. If not, find out who wrote the row, and remove it with `ssoctl servers remove NAME`
    quiet: true
  vars:
    _sso_unknown: "{{ __sso_environment.servers | default([], true) | map(attribute='name') | reject('in', groups['sso_servers']) | list }}"
  run_once: true
  when: __sso_environment.environment.current_key_id is none

- name: Make the master secret, if there is none
  holdfast.sso.master_secret:
    state: present
    caller: "{{ _sso_master_operator }}"
  become: true
  delegate_to: "{{ _sso_current_master }}"
  run_once: true
  when: __sso_environment.environment.current_key_id is none

- name: Read its key id and its backup
  holdfast.sso.master_secret_info:
    caller: "{{ _sso_master_operator }}"
  become: true
  delegate_to: "{{ _sso_current_master }}"
  run_once: true
  # Find the host's Python once, and not again in each task.
  delegate_facts: true
  register: __sso_secret

- name: Record whether the control node has the verified backup
  ansible.builtin.set_fact:
    _sso_backup_is_kept: >-
      {{ __sso_secret.secret.backup is truthy
         and __sso_secret.secret.backup.key_id == __sso_secret.secret.current_key_id
         and _sso_backups_kept | selectattr('sha256', 'equalto', __sso_secret.secret.backup.sha256)
             | selectattr('protection', 'equalto', 'recipients' if _sso_backup_recipients else 'passphrase')
             | selectattr('recipients', 'equalto', _sso_backup_recipients) | length > 0
         and (_sso_backup_recipients | length > 0 or _sso_backup_passphrase_file is file) }}
  vars:
    _sso_wanted_key_id: "{{ __sso_secret.secret.current_key_id }}"
  run_once: true
