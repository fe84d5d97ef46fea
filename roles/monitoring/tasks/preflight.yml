---
- name: Refuse a distribution that cannot work
  ansible.builtin.include_role:
    name: holdfast.sso.server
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
  delegate_to: "{{ item }}"
  delegate_facts: true
  ignore_unreachable: true
  ignore_errors: true  # the next task reports this, with an explanation
  timeout: 60
  register: __sso_monitoring_addresses

- name: Refuse monitoring that cannot work, and list every reason
  holdfast.sso.refuse:
    reasons: "{{ _sso_checks | rejectattr('holds') | map(attribute='else') | list }}"
  vars:
    _sso_checks:
      - holds: "{{ not sso_monitoring_install | bool or __sso_configured_by_others.stdout == '' }}"
        else: >-
          {{ inventory_hostname }} has a Prometheus or Alertmanager that somebody has configured, and this role would replace that configuration: set
          sso_monitoring_install to false, and include {{ sso_monitoring_directory }}/rules.yml and scrape.yml in it (docs/operations/monitoring.md).
          Found there: {{ __sso_configured_by_others.stdout_lines | default([]) | map('trim') | join('; ') }}
      - holds: "{{ sso_monitoring_install | bool or __sso_monitoring_user.rc == 0 }}"
        else: >-
          {{ inventory_hostname }} has no user {{ _sso_monitoring_user }}, which must read the key of its certificate: create the user there (useradd --system
          --user-group {{ _sso_monitoring_user }}), and let your Prometheus run as this user, also in a container
      - holds: "{{ _sso_monitoring_unknown | length == 0 }}"
        else: >-
          the addresses of these hosts come from facts that could not be read: {{ _sso_monitoring_unknown | join(', ') }}. Bring the hosts back, or write
          their addresses into the inventory, then run this again
