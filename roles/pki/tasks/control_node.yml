---
# Run this on all hosts of the environment before anything is changed. It checks whether this control node has the files of the hosts'
# environment, and can keep new ones. Then it locks out other runs.
- name: Refuse variables that YAML has changed, and names of hosts that cannot be in a certificate
  holdfast.sso.role_variables:
    hosts: "{{ ansible_play_hosts_all }}"
    other_errors: "{{ ansible_play_hosts_all | holdfast.sso.certificate_name_errors }}"
  run_once: true

- name: Check which CA this host trusts
  holdfast.sso.tls_files:
    paths: "{{ _sso_trusted_ca_files }}"
  ignore_unreachable: true
  ignore_errors: true  # otherwise a dead host would end the play
  timeout: 60  # a busy control node is slow to ask many hosts
  register: __sso_found
  failed_when: false  # if this control node has the CA, missing rights on a host are no reason to stop

- name: Read what else this run must know
  ansible.builtin.include_tasks: "control_node/{{ _sso_question }}.yml"
  loop: "{{ _sso_questions | dict2items | selectattr('value') | map(attribute='key') }}"
  loop_control:
    loop_var: _sso_question
  vars:
    _sso_other_hosts: "{{ (groups['sso_servers'] | default([]) + groups['sso_database'] | default([])) | unique | difference(ansible_play_hosts_all) | sort }}"
    _sso_cas_found: "{{ ansible_play_hosts_all | map('extract', hostvars, ['__sso_found', 'stdout']) | select('defined') | select }}"
    _sso_lacks_passphrase: "{{ _sso_passphrase_file != '' and _sso_passphrase_file is not file and not sso_backup_new_passphrase | default(false) | bool }}"
    _sso_questions:
      facts: "{{ _sso_variables_without_facts | length > 0 }}"
      other_hosts: "{{ _sso_other_hosts | length > 0 and _sso_cas_found | length == 0 }}"
      backup: >-
        {{ sso_makes_backup | default(true) | bool and _sso_lacks_passphrase and 'sso_servers' in group_names and __sso_found.stdout | default('') != '' }}

- name: Refuse to continue without the environment's files
  holdfast.sso.control_node:
    environment: "{{ sso_environment }}"
    control_dir: "{{ _sso_control_dir }}"
    pki_dir: "{{ _sso_pki_dir }}"
    default_pki_dir: "{{ _sso_default_pki_dir }}"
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
    uses_ca: "{{ sso_certificate_source == 'environment_ca' }}"
    backup_dir: "{{ sso_backup_dir | default(sso_control_dir ~ '/backup') | holdfast.sso.full_path }}"
    makes_backup: "{{ sso_makes_backup | default(true) | bool }}"
    always_writes: "{{ _sso_always_writes | default([]) }}"
  run_once: true
  register: __sso_control_node
