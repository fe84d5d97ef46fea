---
- name: Refuse a distribution that cannot work
  ansible.builtin.include_role:
    name: holdfast.sso.common
    tasks_from: platform
  when: _sso_os is not defined  # site.yml has checked all hosts

- name: Check whether this role has run before
  ansible.builtin.stat:
    path: "{{ sso_monitoring_directory }}"
  register: __sso_monitoring_before

- name: Check whether Prometheus can be installed, or can read the key of the certificate
  ansible.builtin.include_tasks: "{{ 'preflight_install.yml' if sso_monitoring_install | bool else 'preflight_user.yml' }}"

# With --limit, no earlier play has read the facts of the other hosts.
- name: Read the addresses of monitored hosts that the inventory takes from facts
  ansible.builtin.setup:
    gather_subset: ["!all", "!min", platform, network]
  loop: "{{ _sso_monitoring_unknown | map('split') | map('first') | unique }}"
  vars: &unknown
    # Hosts whose address refers to unknown facts, each with the name of the variable.
    _sso_monitoring_unknown: >-
      {%- set found = [] -%}
      {%- for group, variables in {'sso_servers': ['sso_address', 'ansible_host'], 'sso_event_listener': ['sso_event_address', 'ansible_host']}.items() -%}
      {%- for name in groups[group] | default([]) -%}
      {%- for variable in variables if variable in hostvars[name] and hostvars[name][variable] is undefined -%}
      {%- set _ = found.append(name ~ ' (' ~ variable ~ ')') -%}
      {%- endfor -%}
      {%- endfor -%}
      {%- endfor -%}
      {{ found }}
  delegate_to: "{{ item }}"
  delegate_facts: true
  ignore_unreachable: true
  ignore_errors: true  # the next task reports this, with an explanation
  timeout: "{{ '_ansible.login.task_timeout' | holdfast.sso._decide(host=item, hostvars=hostvars, at_least=60) }}"
  register: __sso_monitoring_addresses

- name: Refuse monitoring that cannot work, and list every reason
  holdfast.sso._refuse:
    reasons: >-
      {{ '_monitoring.settings.find_errors' | holdfast.sso._decide(
           name=inventory_hostname, directory=sso_monitoring_directory,
           configured_by_others=__sso_configured_by_others.stdout_lines if sso_monitoring_install | bool else [],
           missing_user='' if sso_monitoring_install | bool or __sso_monitoring_user.rc == 0 else _sso_monitoring_user,
           unknown_addresses=_sso_monitoring_unknown) }}
  vars: *unknown

- name: Keep the addresses that work
  when: __sso_monitoring_before.stat.exists and not ansible_check_mode  # in check mode, the servers do not have their new addresses yet
  block:
    - name: Read the list of servers
      ansible.builtin.slurp:
        src: "{{ sso_monitoring_directory }}/servers.json"
      register: __sso_monitoring_list
      failed_when: false  # an interrupted run may not have written it

    - name: Read the addresses of the event listeners
      ansible.builtin.command:
        # The rest of the file may have passwords.
        argv: [grep, '^  - {"name": "event-listeners"', "{{ sso_monitoring_directory }}/alertmanager.yml"]
      register: __sso_monitoring_listeners
      changed_when: false
      failed_when: false  # the file or the line may be missing
      when: groups['sso_event_listener'] | default([]) is truthy

    - name: Test the new addresses of servers and listeners
      holdfast.sso._address_proof:
        changes: >-
          {{ '_monitoring.settings.list_address_changes' | holdfast.sso._decide(
               present=__sso_monitoring_list.content | default('') | b64decode, servers=groups['sso_servers'], hostvars=hostvars)
             + '_monitoring.settings.list_listener_changes' | holdfast.sso._decide(
                 present=__sso_monitoring_listeners.stdout | default(''), listeners=groups['sso_event_listener'] | default([]), hostvars=hostvars) }}
      register: __sso_monitoring_proof

    - name: Refuse an address that this host does not reach
      holdfast.sso._refuse:
        reasons: "{{ __sso_monitoring_proof.problems }}"
