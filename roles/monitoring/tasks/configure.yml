---
- name: Make the directories for our files
  ansible.builtin.file:
    path: "{{ item }}"
    state: directory
    owner: root
    group: root
    mode: "0755"
  loop: ["{{ sso_monitoring_directory }}", "{{ _sso_monitoring_tls }}", "{{ sso_monitoring_directory }}/dashboards"]

- name: Install what makes the key of the certificate, on a host without our packages
  holdfast.sso._packages:
    names: [python3-cryptography]
    manager: "{{ _sso_os.package_manager }}"
  when: not sso_monitoring_install | bool

- name: Give this host a certificate, which identifies it to the SSO servers
  ansible.builtin.import_tasks: certificates.yml

- name: Write the rules
  ansible.builtin.template:
    src: rules.yml.j2
    dest: "{{ sso_monitoring_directory }}/rules.yml"
    owner: root
    group: root
    mode: "0644"
    variable_start_string: "[["
    variable_end_string: "]]"
    # If this role does not install Prometheus, the host may have no promtool.
    validate: "{{ 'promtool check rules %s' if sso_monitoring_install | bool else omit }}"
  register: __sso_monitoring_rules

# Prometheus notices changes of this file by itself.
- name: Write the list of servers
  ansible.builtin.copy:
    content: |
      {{ '_monitoring.settings.list_targets' | holdfast.sso._decide(servers=groups['sso_servers'], hostvars=hostvars, environment=sso_environment | string)
         | to_nice_json }}
    dest: "{{ sso_monitoring_directory }}/servers.json"
    owner: root
    group: root
    mode: "0644"

- name: Write the scrape configuration
  ansible.builtin.template:
    src: scrape.yml.j2
    dest: "{{ sso_monitoring_directory }}/scrape.yml"
    owner: root
    group: root
    mode: "0644"

# The dashboard has its own directory, because Grafana reads every JSON file of a directory as a dashboard.
- name: Install the dashboard
  ansible.builtin.copy:
    src: dashboard.json
    dest: "{{ sso_monitoring_directory }}/dashboards/holdfast.json"
    owner: root
    group: root
    mode: "0644"
