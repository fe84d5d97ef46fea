---
- name: Check whether this host answers
  ansible.builtin.import_tasks: probe.yml

- name: Set this host up
  when: _sso_client_answers
  block:
    - name: Refuse what cannot work
      ansible.builtin.import_tasks: preflight.yml

    - name: Install ssoctl
      ansible.builtin.include_role:
        name: holdfast.sso.server
        tasks_from: install/ssoctl
      when: not _sso_client_is_server

    - name: Decide which of the next steps have work
      ansible.builtin.set_fact:
        _sso_client_steps: >-
          {{ '_client.plan.client_steps' | holdfast.sso._decide(
               is_server=_sso_client_is_server, has_deliveries=_sso_client_checked.deliveries is truthy,
               has_service=_sso_client_unit in __sso_client.host.files, is_configured=_sso_client_config in __sso_client.host.files,
               check_mode=ansible_check_mode, is_installed=_sso_installed_in | default('') | basename in __sso_client.host.builds) }}

    - name: Connect this host to the servers, and deliver its secrets
      vars:
        _sso_contents:
          - certificate  # on a client
          - connect      # if this host is a client, or has deliveries
          - deliver      # if it has deliveries
          - stop         # if it has the service, and no deliveries any more
          - predict      # in check mode, if the steps above cannot run on this host yet
      ansible.builtin.include_tasks:
        file: "{{ _sso_client_step }}.yml"
        apply:
          when: _sso_client_step in _sso_client_steps
      # All hosts include the same list, because Ansible would run different lists in another order.
      loop: "{{ _sso_contents | select('in', ansible_play_batch | map('extract', hostvars, '_sso_client_steps') | select('defined') | flatten) }}"
      loop_control:
        loop_var: _sso_client_step
