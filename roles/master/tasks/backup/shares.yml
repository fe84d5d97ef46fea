---
# In its memory, the master splits the private key of the backups into shares, and encrypts each share for its holder. The description of
# the shares (escrow.json) is copied last. If a run stops before that, the next run ignores its shares and makes new ones.
- name: Make the shares
  delegate_to: "{{ _sso_current_master }}"
  run_once: true
  when: not ansible_check_mode
  block:
    - name: Remove the remains of an interrupted run
      ansible.builtin.file:
        path: "{{ _sso_shares_on_host }}"
        state: absent
      changed_when: false

    - name: Make a share for each holder
      ansible.builtin.command:
        argv: >-
          {{ [_sso_ssoctl, 'backup', 'shares', '--json', '--threshold', _sso_backup_shares.threshold, '--output', _sso_shares_on_host]
             + ['--holder'] | product(_sso_backup_shares.holders | dict2items | map(attribute='key')
               | zip(_sso_backup_shares.holders | dict2items | map(attribute='value')) | map('join', '=')) | flatten }}
      register: __sso_shares
      changed_when: true

    - name: Record the description of the shares
      ansible.builtin.set_fact:
        _sso_new_shares: "{{ __sso_shares.stdout | from_json }}"
        _sso_shares_name: "{{ (__sso_shares.stdout | from_json).identity[:8] }}"

    - name: Copy them to the control node
      holdfast.sso._fetch:
        src: "{{ _sso_shares_on_host }}/{{ item }}"
        dest: "{{ _sso_backup_dir }}/{{ 'escrow-' ~ _sso_shares_name ~ '.json' if item == 'escrow.json' else 'shares-' ~ _sso_shares_name ~ '/' ~ item }}"
      loop: "{{ _sso_backup_shares.holders.keys() | map('regex_replace', '$', '.age') | list + ['escrow.json'] }}"
  always:
    - name: Remove them from the host
      ansible.builtin.file:
        path: "{{ _sso_shares_on_host }}"
        state: absent
      changed_when: false

- name: Explain what to do with the shares
  holdfast.sso._refuse:
    reasons: []
    warnings:
      - >-
        SHARES WERE MADE: {{ _sso_backup_dir }}/shares-{{ _sso_shares_name }} on this control node.
        {{ _sso_backup_shares.threshold }} of them open every backup from now on. Give each holder the file with their name, and delete it here.
  run_once: true
  when: not ansible_check_mode
