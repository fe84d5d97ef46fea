---
# Run this on all hosts of the environment before anything is changed. It checks whether this control node has the files of the hosts'
# environment.
- name: Refuse variables that YAML has changed
  holdfast.sso.role_variables:
    hosts: "{{ ansible_play_hosts_all }}"
  run_once: true

- name: Refuse hosts whose names cannot be in a certificate
  ansible.builtin.assert:
    that: _sso_unfit_names | length == 0
    fail_msg: >-
      nothing was changed: {{ _sso_unfit_names | join(', ') }} would be in a certificate by that name of the inventory. Use DNS names of at most 64
      characters, without an underscore, and put addresses into ansible_host
    quiet: true
  vars:
    _sso_unfit_names: "{{ ansible_play_hosts_all | reject('match', _sso_name_for_certificate) | list }}"
  run_once: true

# Read facts only if the inventory needs them, because that takes time. Later plays of the run can use them too.
- name: Read the names and addresses of a host if the inventory refers to them
  ansible.builtin.setup:
    gather_subset: ["!all", "!min", platform, network]
  ignore_unreachable: true
  ignore_errors: true  # otherwise a dead host would end the play
  timeout: 60
  register: __sso_addresses
  when: _sso_addresses_to_find | length > 0

- name: Check which CA this host trusts
  ansible.builtin.command:
    argv: [sh, -c, "{{ _sso_look }}"]
  ignore_unreachable: true
  ignore_errors: true  # otherwise a dead host would end the play
  timeout: 60  # a busy control node is slow to ask many hosts
  register: __sso_found
  check_mode: false
  changed_when: false
  failed_when: false  # if this control node has the CA, missing rights on a host are no reason to stop

# With --limit, all hosts of this run may be new, although the environment exists.
- name: Check which CA the environment has on other hosts
  ansible.builtin.command:
    argv: [sh, -c, "{{ _sso_look }}"]
  vars:
    _sso_looked_host: "{{ item }}"
  loop: "{{ (groups['sso_servers'] | default([]) + groups['sso_database'] | default([])) | unique | difference(ansible_play_hosts_all) | sort }}"
  loop_control:
    break_when: __sso_left_out.stdout | default('') != ''
  when: ansible_play_hosts_all | map('extract', hostvars, ['__sso_found', 'stdout']) | select('defined') | select | length == 0
  delegate_to: "{{ item }}"
  run_once: true
  ignore_unreachable: true
  ignore_errors: true  # otherwise a dead host would end the play
  timeout: 60
  register: __sso_left_out
  check_mode: false
  changed_when: false
  failed_when: false

- name: Check how the backup of the master secret is protected
  holdfast.sso.master_secret_info:
    caller: "{{ sso_operator | default('root') }}"
  become: true
  register: __sso_backed_up
  ignore_unreachable: true
  ignore_errors: true  # otherwise a dead host would end the play
  timeout: 60
  failed_when: false  # a new environment has no ssod yet
  when:
    - sso_makes_backup | default(true) | bool
    - _sso_passphrase_file != '' and _sso_passphrase_file is not file
    - not sso_backup_new_passphrase | default(false) | bool
    - inventory_hostname in groups['sso_servers'] | default([])
    - __sso_found.stdout | default('') != ''

- name: Refuse to continue without the environment's files
  holdfast.sso.control_node:
    environment: "{{ sso_environment }}"
    control_dir: "{{ _sso_control_dir }}"
    pki_dir: "{{ _sso_pki_dir }}"
    authorities: "{{ _sso_ca_trusted }}"
    hosts: "{{ ansible_play_hosts_all }}"
    left_out: "{{ __sso_left_out.results | default([]) }}"
    watching: "{{ groups['sso_monitoring'] | default([]) | difference(groups['sso_servers'] | default([]) + groups['sso_database'] | default([])) }}"
    first: "{{ groups['sso_database'] | default([]) or groups['sso_master'] | default([]) or groups['sso_servers'][:1] }}"
    passphrase_file: "{{ _sso_passphrase_file or omit }}"
    needs_keys: "{{ not sso_ca_key_is_lost | bool }}"
    needs_passphrase: >-
      {{ 'passphrase' in (ansible_play_hosts_all | map('extract', hostvars, ['__sso_backed_up', 'secret', 'backup', 'protection']) | select('defined')) }}
    is_new: "{{ sso_environment_is_new }}"
  run_once: true
  register: __sso_control_node
  when: sso_certificate_source == 'environment_ca'

- name: Stop playbooks that would look for the CA in its default folder
  ansible.builtin.include_tasks: moved.yml
  when: sso_certificate_source == 'environment_ca' and _sso_needs_note
