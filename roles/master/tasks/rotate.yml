---
- name: Ask every server for its state
  ansible.builtin.import_tasks: gather_state.yml

- name: Find the master
  ansible.builtin.import_tasks: ensure_master.yml
  vars:
    _sso_purpose: rotate

# The master makes a snapshot as soon as it has the next secret. A retired passphrase or recipient must not open that snapshot.
- name: Bring the backup and the key for snapshots up to date
  ansible.builtin.include_tasks: backup/make.yml
  when: __sso_master_plan.needs_backup

- name: Check the progress of the rotation
  holdfast.sso.master_secret_info:
    rotation: true
    caller: "{{ _sso_master_operator }}"
  become: true
  delegate_to: "{{ _sso_current_master }}"
  run_once: true
  register: __sso_before_rotation

- name: Generate the next secret, which every server gets and none uses yet
  holdfast.sso.master_secret:
    state: prepared
    max_age: "{{ sso_rotate_max_age | int if sso_rotate_max_age | default(none) is not none and not _sso_must_begin_again else omit }}"
    caller: "{{ _sso_master_operator }}"
  become: true
  delegate_to: "{{ _sso_current_master }}"
  run_once: true
  register: __sso_prepared
  # If a rotation was interrupted after the switch to the new secret, continue it, and do not begin a new one.
  when: __sso_before_rotation.rotation.left == 0 or __sso_before_rotation.secret.next_key_id is truthy or _sso_must_begin_again
  vars:
    # A removal asks for a new secret, or has made the secret of the interrupted rotation useless.
    _sso_must_begin_again: >-
      {{ _sso_follows_removal | default(false)
         or (__sso_before_rotation.rotation.left > 0 and __sso_before_rotation.rotation.predates_removal) }}

- name: Switch to the next secret
  when: _sso_is_rotating and not ansible_check_mode
  block:
    - name: Back up the keyring with the next secret
      ansible.builtin.include_tasks: backup/make.yml

    - name: Make the next secret the current one, if every server has it
      holdfast.sso._rotation:
        step: switch
      become: true
      delegate_to: "{{ _sso_current_master }}"
      run_once: true
      register: __sso_rotated

- name: Re-encrypt every value under the current secret
  ansible.builtin.include_tasks: rotate/reencrypt.yml
  vars:
    _sso_rotation: "{{ __sso_rotated.rotation | default(__sso_before_rotation.rotation) }}"
  when: _sso_is_rotating or __sso_before_rotation.rotation.left > 0

- name: Back up the present keyring
  ansible.builtin.include_tasks: backup/make.yml
  when: (_sso_is_rotating or __sso_before_rotation.rotation.left > 0) and not ansible_check_mode

- name: Let every server that answers encrypt and decrypt, and report
  holdfast.sso._rotation:
    step: report
    is_rotating: "{{ _sso_is_rotating }}"
    before: "{{ __sso_before_rotation }}"
    switch: "{{ __sso_rotated }}"
    backup: "{{ __sso_backup | default({}) }}"
    fetched_backup: "{{ __sso_fetched | default({}) }}"
  become: true
  delegate_to: "{{ _sso_current_master }}"
  run_once: true
