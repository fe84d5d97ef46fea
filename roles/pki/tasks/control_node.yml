---
# Run this on all hosts of the environment before anything is changed. It checks whether this control node has the newest files of the
# hosts' environment, and can keep new ones. Then it locks out other runs.
- name: Refuse variables that YAML has changed, and names of hosts that cannot be in a certificate
  holdfast.sso._role_variables:
    hosts: "{{ ansible_play_hosts_all }}"
    other_errors: "{{ '_pki.names.certificate_name_errors' | holdfast.sso._decide(hosts=ansible_play_hosts_all) }}"
  run_once: true

- name: Check which CA this host trusts, and what opens the backups
  holdfast.sso._tls_files:
    paths: "{{ _sso_files_to_compare }}"
  ignore_unreachable: true
  ignore_errors: true  # otherwise a dead host would end the play
  # a busy control node is slow to ask many hosts
  timeout: "{{ '_ansible.login.task_timeout' | holdfast.sso._decide(host=inventory_hostname, hostvars=hostvars, at_least=60) }}"
  register: __sso_found
  failed_when: false  # if this control node has the CA, missing rights on a host are no reason to stop
  vars:
    _sso_host_is: "{{ 'optional' if ansible_play_hosts_all | length > 1 else 'needed' }}"

- name: Read what else this run must know
  vars:
    _sso_contents:
      - facts        # if variables of the inventory refer to facts
      - other_hosts  # if no host of this run trusts a CA, and --limit leaves others out
      - backup       # if this control node lacks the passphrase of the backup
    _sso_due: >-
      {{ '_pki.steps.control_node_steps' | holdfast.sso._decide(
           name=inventory_hostname, hosts=ansible_play_hosts_all, other_hosts=_sso_other_hosts, hostvars=hostvars,
           needs_facts=_sso_variables_without_facts is truthy, is_server='sso_servers' in group_names,
           needed_passphrase_file=_sso_passphrase_file
             if sso_makes_backup | default(true) | bool and not sso_backup_new_passphrase | default(false) | bool else '') }}
    _sso_other_hosts: "{{ (groups['sso_servers'] | default([]) + groups['sso_database'] | default([])) | unique | difference(ansible_play_hosts_all) | sort }}"
    # The variables that may refer to facts which were not read yet. to_json evaluates lists and dictionaries completely.
    _sso_variables_without_facts: >-
      {%- set found = [] -%}
      {%- for name in hostvars[inventory_hostname] if name is match('sso_') and hostvars[inventory_hostname][name] | to_json is undefined -%}
      {%- set _ = found.append(name) -%}
      {%- endfor -%}
      {{ found }}
  ansible.builtin.include_tasks: "control_node/{{ _sso_question }}.yml"
  loop: "{{ _sso_contents | select('in', _sso_due) }}"
  loop_control:
    loop_var: _sso_question

- name: Refuse to continue without the environment's newest files
  holdfast.sso.control_node:
    playbook: "{{ _sso_playbook | default(omit) }}"
    earlier: "{{ __sso_control_node | default({}) }}"
    environment: "{{ sso_environment }}"
    control_dir: "{{ _sso_control_dir }}"
    pki_dir: "{{ _sso_pki_dir }}"
    authorities: "{{ _sso_ca_trusted }}"
    issuer: "{{ _sso_ca_issuer }}"
    hosts: "{{ ansible_play_hosts_all }}"
    removed_host: "{{ sso_removed_server | default(omit) }}"
    left_out: "{{ __sso_left_out.results | default([]) }}"
    watching: "{{ groups['sso_monitoring'] | default([]) | difference(groups['sso_servers'] | default([]) + groups['sso_database'] | default([])) }}"
    first: "{{ groups['sso_database'] | default([]) or groups['sso_master'] | default([]) or groups['sso_servers'][:1] }}"
    passphrase_file: "{{ _sso_passphrase_file or omit }}"
    needs_keys: "{{ not sso_ca_key_is_lost | bool }}"
    needs_passphrase: >-
      {{ 'passphrase' in (ansible_play_hosts_all | map('extract', hostvars, ['__sso_backed_up', 'secret', 'backup', 'protection']) | select('defined')) }}
    is_new: "{{ sso_environment_is_new }}"
    uses_ca: "{{ sso_certificate_source == 'environment_ca' }}"
    backup_dir: "{{ _sso_backup_directory }}"
    may_replace_passphrase: "{{ sso_backup_new_passphrase | default(false) | bool }}"
    recipients: "{{ sso_backup_recipients | default([]) | holdfast.sso.as_list }}"
    shares: "{{ sso_backup_shares | default({}) | holdfast.sso.as_dict }}"
    reused: "{{ sso_backup_reuse_retired | default([]) | holdfast.sso.as_list }}"
    makes_backup: "{{ sso_makes_backup | default(true) | bool }}"
    always_writes: "{{ _sso_always_writes | default([]) }}"
  run_once: true
  register: __sso_control_node
