---
# No task waits for another host, so this role works with `serial` and with every strategy.
# With sso_mock_values, only the last task connects. It writes the deliveries with those values, and makes the host no client.
- name: Read this host, and refuse a host or a delivery that cannot work
  holdfast.sso._client_survey:
    purpose: set_up
  register: _sso_client
  vars:
    _sso_host_is: wanted

- name: Give a host without ssod its ssoctl and its certificate
  when: _sso_client.needs_ssoctl
  block:
    - name: Install ssoctl
      ansible.builtin.include_role:
        name: holdfast.sso.server
        tasks_from: install/client

    - name: Give this host a certificate
      ansible.builtin.import_tasks: certificate.yml
      when: not _sso_client_is_predicted

- name: Connect this host to the servers, and deliver its secrets
  holdfast.sso._deliveries:  # noqa: args[module]  its action has other options
    is_predicted: "{{ _sso_client_is_predicted }}"
  register: __sso_client_deliveries
  when: _sso_client.reachable
