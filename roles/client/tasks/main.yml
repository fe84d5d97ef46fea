---
- name: In a test, write the deliveries with sso_mock_values, and do nothing else
  when: sso_mock_values | default(none) is not none
  block:
    - name: Write the deliveries with sso_mock_values
      holdfast.sso._deliveries:  # noqa: args[module]  its action has other options
        act: mock
        deliveries: "{{ sso_deliveries | default(none) | holdfast.sso.as_list }}"

    - name: Make this host no client
      ansible.builtin.meta: end_role

- name: Refuse a play whose hosts do not run together
  holdfast.sso._require_lockstep:
    allow_serial: true
  run_once: true

# A client that needs no change is asked three times: for its state, for its certificate, and for its deliveries.
- name: Read the state of this host
  ansible.builtin.import_tasks: probe.yml
  vars:
    _sso_host_is: wanted

- name: Refuse what cannot work
  ansible.builtin.import_tasks: preflight.yml
  when: _sso_client_answers

- name: Refuse an upgrade that would stop a delivery
  ansible.builtin.include_tasks: check_upgrade.yml
  when: not _sso_client_is_server and '_model.host.is_lenient' | holdfast.sso._decide(builds=[__sso_client_probe.host.current | default('')])

# With --limit, no earlier play may have run. The task has no condition, because Ansible would check that only for the first host.
- name: Refuse to continue while another run changes the environment
  holdfast.sso._environment_lock:
    control_dir: "{{ _sso_client_directories.control }}"
    pki_dir: "{{ _sso_client_directories.pki }}"
  run_once: true

- name: Set this host up
  when: _sso_client_answers
  block:
    - name: Install ssoctl
      ansible.builtin.include_role:
        name: holdfast.sso.server
        tasks_from: install/client
      when: not _sso_client_is_server

    - name: Show what a run would do
      ansible.builtin.debug:
        msg: >-
          {{ inventory_hostname }} would get this version of ssoctl, a certificate, {{ _sso_client_config }} and these deliveries:
          {{ _sso_client_checked.deliveries | map(attribute='name') | join(', ') or 'none' }}. Its rights and the placeholders cannot be checked yet
      changed_when: true
      when: _sso_client_is_predicting

    - name: Give this host a certificate
      ansible.builtin.import_tasks: certificate.yml
      when: not _sso_client_is_server and not _sso_client_is_predicting

    - name: Connect this host to the servers, and deliver its secrets
      holdfast.sso._deliveries:  # noqa: args[module]  its action has other options
        act: apply
        deliveries: "{{ omit if lookup('ansible.builtin.vars', 'sso_deliveries', default='') in [none, ''] else _sso_client_checked.deliveries }}"
        metrics_directory: "{{ sso_client_metrics_directory }}"
      register: __sso_client_deliveries
      when: not _sso_client_is_predicting
