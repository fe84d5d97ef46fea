---
- name: Render the templates, without their values
  ansible.builtin.set_fact:
    _sso_client_text: "{{ lookup('ansible.builtin.template', item) }}"
  loop: "{{ _sso_client_checked.deliveries | map(attribute='template') | select | unique }}"
  register: __sso_client_texts

- name: Plan the deliveries
  ansible.builtin.set_fact:
    _sso_client_plan: >-
      {{ '_client.plan.plan_deliveries' | holdfast.sso._decide(
           deliveries=_sso_client_checked.deliveries, credentials_directory=_sso_client_credentials, dropin=_sso_client_dropin,
           texts=dict(_sso_client_rendered | map(attribute='item') | zip(_sso_client_rendered | map(attribute='ansible_facts._sso_client_text'))),
           state_directory=_sso_client_state, unit_path=_sso_client_unit, metrics_file=_sso_client_metrics,
           unit=lookup('ansible.builtin.template', 'holdfast-deliver.service.j2'),
           read_at_start=[_sso_installed_in | default(''), lookup('ansible.builtin.template', 'client.toml.j2')]) }}
  vars:
    _sso_client_rendered: "{{ __sso_client_texts.results | default([]) }}"

- name: Check the placeholders, and that this host may read their values
  ansible.builtin.command:
    argv: ["{{ _sso_client_ssoctl }}", deliver, check, --file, "-"]
    stdin: "{{ _sso_client_plan.document }}"
    expand_argument_vars: false
  register: __sso_client_check
  check_mode: false
  changed_when: false
  failed_when: false  # the next task reports it

- name: Refuse deliveries that cannot work
  holdfast.sso.refuse:
    heading: refused, and the deliveries of this host stay as they are
    reasons: >-
      {{ (__sso_client_check.stderr_lines | default([], true) | map('regex_replace', '^(ssoctl:|  -) ', '') or [__sso_client_check.msg])
         if __sso_client_check.rc != 0 else [] }}
    warnings: >-
      {{ __sso_client_check.stdout_lines | default([]) | select('match', 'warning: ') | map('replace', 'warning', inventory_hostname, 1) }}
  when: __sso_client_check.rc != 0 or __sso_client_check.stdout is match('warning')

- name: Make the directories that are missing
  ansible.builtin.command:
    argv: [install, --directory, --mode, "0755", "{{ item }}"]
    creates: "{{ item }}"
    expand_argument_vars: false
  loop: "{{ _sso_client_plan.directories }}"

- name: Write the unit of the service, and let each unit load its credentials
  ansible.builtin.copy:
    content: "{{ item.value }}"
    dest: "{{ item.key }}"
    owner: root
    group: root
    mode: "0644"
  loop: "{{ _sso_client_plan.unit_files | dict2items }}"
  loop_control:
    label: "{{ item.key }}"
  register: __sso_client_units

- name: Write the list of deliveries
  ansible.builtin.copy:
    content: "{{ _sso_client_plan.document }}"
    dest: "{{ _sso_client_plan_file }}"
    owner: root
    group: root
    mode: "0600"

- name: Read the state of the deliveries
  ansible.builtin.import_tasks: read_status.yml

- name: Run the service with these deliveries
  when: not ansible_check_mode
  vars:
    _sso_client_is_outdated: >-
      {{ __sso_client_units is changed
         or '_client.report.needs_restart' | holdfast.sso._decide(result=_sso_client_status, revision=_sso_client_plan.revision) }}
  block:
    - name: Run the service with these deliveries
      ansible.builtin.systemd_service:
        name: "{{ _sso_client_service }}"
        state: "{{ 'restarted' if _sso_client_is_outdated else 'started' }}"
        enabled: true
        daemon_reload: "{{ _sso_client_is_outdated }}"

    - name: Wait until the files are there
      ansible.builtin.import_tasks: read_status.yml
      vars:
        _sso_client_wait: 60

    - name: Fail if a file is not current
      holdfast.sso.refuse:
        heading: these deliveries have failed, and their old files stay
        reasons: "{{ '_client.report.delivery_errors' | holdfast.sso._decide(result=_sso_client_status) }}"

# This is last, because the service of the earlier deliveries could write such a file again.
- name: Remove the credentials that are no longer delivered
  ansible.builtin.import_tasks: prune.yml
  vars:
    _sso_client_kept: "{{ _sso_client_plan.kept }}"
