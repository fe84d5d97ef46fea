---
# Runs on the server that fills the database, and opens _sso_copy. The encrypted file of another host travels through the control node.
- name: Open this copy
  vars:
    _sso_is_carried: "{{ _sso_copy.host != inventory_hostname }}"
    _sso_opened_source: "{{ __sso_carried_to.path ~ '/' ~ _sso_copy.path | basename if _sso_is_carried else _sso_copy.path }}"
  block:
    - name: Make a directory for the copy on the control node
      holdfast.sso._on_control_node:
        module: ansible.builtin.tempfile
        args:
          state: directory
          suffix: .snapshot
      register: __sso_carried_to
      changed_when: false
      when: _sso_is_carried

    - name: Bring the copy to the control node
      ansible.builtin.include_tasks: fetch_files.yml
      vars:
        _sso_carry: {host: "{{ _sso_copy.host }}", from: "{{ _sso_copy.path }}", to: "{{ __sso_carried_to.path }}", copies: true}
      when: _sso_is_carried

    - name: Open the copy in a scratch place
      ansible.builtin.include_tasks: proof/snapshot.yml
      vars:
        _sso_opened_environment: ""
        _sso_chooses_opener: true
  always:
    - name: Remove the copy from the control node
      holdfast.sso._on_control_node:
        module: ansible.builtin.file
        args:
          path: "{{ __sso_carried_to.path }}"
          state: absent
      changed_when: false
      when: __sso_carried_to.path is defined

- name: Record whether this copy is good
  ansible.builtin.set_fact:
    "{{ '_sso_bad_copies' if _sso_faults else '_sso_opened_copy' }}": "{{ _sso_bad_copies + [_sso_fault] if _sso_faults else _sso_copy.label }}"
  vars:
    _sso_faults: >-
      {{ '_recovery.snapshot_source.snapshot_faults' | holdfast.sso._decide(source=_sso_copy.path, variable='sso_snapshot', fetch=__sso_snapshot_fetch,
           proof=_sso_proof) }}
    _sso_fault: "{{ _sso_copy.label }} is refused: {{ _sso_faults | first | regex_replace('^the snapshot .*? is refused: ', '') }}"
