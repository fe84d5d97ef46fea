---
# Read all files with one command, because a task for each file would take much longer.
- name: Read the present configuration
  ansible.builtin.shell: |
    sha256sum {{ _sso_configured }}
    stat --format '%a %U %G  %n' {{ _sso_configured }} {{ _sso_sealing_file }} {{ _sso_snapshot_key }} {{ _sso_rclone_config }}
    test -x /usr/bin/rclone -o -x /usr/local/bin/rclone && echo 'there is rclone'
    grep -a -x -q pkcs11 {{ _sso_state }}/keyring.sealed && echo 'the copy is under the token'
    grep -a -e '^token = ' -e '^key = ' {{ _sso_sealing_token }}
    grep -e '^SupplementaryGroups=' -e '^ReadWritePaths=' {{ _sso_sealing_dropin }}
    test -e {{ sso_sealing_pin_file | default('/nowhere', true) | ansible.builtin.quote }} && echo 'there is a PIN'
  vars:
    _sso_configured: >-
      {{ (_sso_sealing_keys + [_sso_sealing_pin, _sso_sealing_token, _sso_sealing_dropin, _sso_logrotate]
          + _sso_files | map(attribute='dest') | product([_sso_waiting]) | map('join') | list) | join(' ') }}
  register: __sso_configured
  check_mode: false
  changed_when: false
  # Missing files are created below.
  failed_when: false

- name: Prepare the key that seals this server's copy of the keyring
  ansible.builtin.import_tasks: sealing_prepare.yml

- name: Prepare the places for snapshots
  ansible.builtin.include_tasks: snapshots.yml
  when: (_sso_takes_snapshots and _sso_snapshot_places | length > 0) or _sso_snapshot_leftovers | length > 0

# tasks/run.yml finds out what must be restarted. Until a new version is the current one, its configuration is in separate files (`.next`).
# So the running version can still start with its own configuration.
- name: Configure ssod and its unit
  ansible.builtin.template:
    src: "{{ item.src }}"
    dest: "{{ _sso_dest }}"
    owner: root
    group: "{{ item.group }}"
    mode: "{{ item.mode }}"
    validate: "{{ item.validate | default(omit) }}"
  loop: "{{ _sso_files }}"
  loop_control:
    label: "{{ _sso_dest }}"
  vars:
    _sso_dest: "{{ item.dest }}{{ _sso_waiting }}"
  register: __sso_written
  when: >-
    lookup('ansible.builtin.template', item.src) | hash('sha256') ~ '  ' ~ _sso_dest not in __sso_configured.stdout_lines
    or item.mode[1:] ~ ' root ' ~ item.group ~ '  ' ~ _sso_dest not in __sso_configured.stdout_lines

- name: Rotate the audit log
  ansible.builtin.template:
    src: logrotate.j2
    dest: "{{ _sso_logrotate }}"
    owner: root
    group: root
    mode: "0644"
  when: >-
    lookup('ansible.builtin.template', 'logrotate.j2') | hash('sha256') ~ '  ' ~ _sso_logrotate not in __sso_configured.stdout_lines
    or '644 root root  ' ~ _sso_logrotate not in __sso_configured.stdout_lines
