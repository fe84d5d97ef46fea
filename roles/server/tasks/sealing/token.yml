---
- name: Refuse another token than the one that seals the present copy, and a token without its PIN
  holdfast.sso.refuse:
    reasons:
      - "{{ _sso_other_token if _sso_found.is_sealed_by_token and _sso_token_lines | difference(_sso_found.token_lines) else '' }}"
      - "{{ _sso_no_pin if not _sso_found.has_pin_file and _sso_sealing_pin not in __sso_state.host.files else '' }}"
  vars:
    _sso_found: "{{ __sso_state.host.sealing }}"
    _sso_token_lines: "{{ lookup('ansible.builtin.template', 'token.toml.j2').splitlines() | select('match', '(token|key) = ') }}"
    _sso_other_token: >-
      the sealed copy of {{ inventory_hostname }} is under another token or key than sso_sealing_token_label and sso_sealing_token_key name, so it
      could not be opened: restore their previous values. To change the token, run this with sso_sealing_provider=systemd-creds first, then with
      the new token
    _sso_no_pin: >-
      sso_sealing_provider is pkcs11, and {{ inventory_hostname }} has no PIN for the token: write it there into a file that only root can read
      (one line, mode 0600), name the file in sso_sealing_pin_file, and run this again

# `ssoctl` reads the PIN and encrypts it on the host, so Ansible never gets the PIN. Afterwards, the file with the PIN is no longer needed.
- name: Encrypt the token's PIN for this host
  ansible.builtin.command:
    argv: >-
      {{ [_sso_home ~ '/bin/ssoctl', 'sealing', 'pin', '--output', _sso_sealing_pin, '--pin-file', sso_sealing_pin_file, '--with-key', sso_sealing_with_key]
         + (['--check'] if ansible_check_mode else []) }}
  register: __sso_sealing_pin
  check_mode: false
  changed_when: __sso_sealing_pin.stdout.split() | last | default('') != 'unchanged'
  # In check mode, the new build may not be installed yet. A real run would then encrypt the PIN.
  failed_when: __sso_sealing_pin.rc != 0 and not ansible_check_mode
  when: __sso_state.host.sealing.has_pin_file

- name: Write the description of the token
  ansible.builtin.template:
    src: token.toml.j2
    dest: "{{ _sso_sealing_token }}"
    owner: root
    group: "{{ _sso_user }}"
    mode: "0640"
  register: __sso_sealing_token
  when: lookup('ansible.builtin.template', 'token.toml.j2') | hash('sha256') != __sso_state.host.files[_sso_sealing_token].sha256 | default('')
