---
- name: Configure Prometheus
  ansible.builtin.template:
    src: prometheus.yml.j2
    dest: "{{ sso_monitoring_directory }}/prometheus.yml"
    owner: root
    group: root
    mode: "0644"
    validate: promtool check config --syntax-only %s
  register: __sso_monitoring_prometheus

- name: Configure Alertmanager
  ansible.builtin.template:
    src: alertmanager.yml.j2
    dest: "{{ sso_monitoring_directory }}/alertmanager.yml"
    owner: root
    group: prometheus
    mode: "0640"
    validate: amtool check-config %s
  # Receivers may hold passwords.
  no_log: true
  register: __sso_monitoring_alertmanager
  # The next task shows what amtool says.
  failed_when: __sso_monitoring_alertmanager is failed and 'FAILED' not in __sso_monitoring_alertmanager.stdout | default('')

# amtool prints values in quotes. Remove them from the message, because they may be secret.
- name: Refuse a receiver that Alertmanager does not accept
  holdfast.sso._refuse:
    reasons: >-
      Alertmanager does not accept sso_alertmanager_receiver: {{ __sso_monitoring_alertmanager.stdout | default('') | regex_replace('(?s)^.*?FAILED: ', '')
      | regex_replace('`[^`]*`|"[^"]*"', '********') | split | join(' ') }}. Write it as one of Alertmanager's receivers, without its name
  when: "'FAILED' in __sso_monitoring_alertmanager.stdout | default('')"

- name: Make the directories for additions to the units
  ansible.builtin.file:
    path: "{{ item.value.dropin | dirname }}"
    state: directory
    owner: root
    group: root
    mode: "0755"
  loop: "{{ _sso_monitoring_units | dict2items }}"
  loop_control:
    label: "{{ item.key }}"

- name: Write the additions to the units
  ansible.builtin.template:
    src: unit.conf.j2
    dest: "{{ item.value.dropin }}"
    owner: root
    group: root
    mode: "0644"
  loop: "{{ _sso_monitoring_units | dict2items }}"
  loop_control:
    label: "{{ item.key }}"

# To decide what to restart, look at what is running, not at what this run has changed. After an interrupted run, the services may not have
# read their files yet.
- name: Check whether both run with the present configuration
  ansible.builtin.shell: |
    {% for unit, its in _sso_monitoring_units.items() %}
    if [ "$(systemctl is-enabled {{ unit }}) $(systemctl is-active {{ unit }})" != 'enabled active' ] ||
      [ "$({{ _sso_monitoring_sum }} {{ its.dropin }})" != "$(cat {{ its.stamp }}.started)" ]; then
      echo restart {{ unit }}
    elif [ "$({{ _sso_monitoring_sum }} {{ its.files }})" != "$(cat {{ its.stamp }}.reloaded)" ]; then
      echo reload {{ unit }}
    fi
    {% endfor %}
  register: __sso_monitoring_running
  check_mode: false
  changed_when: false

- name: Restart the services with another configuration
  ansible.builtin.systemd_service:
    name: "{{ item }}.service"
    state: restarted
    daemon_reload: true
    enabled: true
  loop: "{{ _sso_monitoring_waits | select('match', 'restart ') | map('split') | map('last') | unique }}"
  vars: &waits
    # The restarts and reloads that are due. Check mode writes no files to compare, so it adds a reload if a file would change.
    _sso_monitoring_waits: >-
      {{ __sso_monitoring_running.stdout_lines
         + (['reload prometheus'] if ansible_check_mode and (__sso_monitoring_rules is changed or __sso_monitoring_prometheus is changed) else [])
         + (['reload prometheus-alertmanager'] if ansible_check_mode and __sso_monitoring_alertmanager is changed else []) }}

# Prometheus and Alertmanager lose no data when they read a new configuration. They read the certificate at each scrape.
- name: Reload the services with new files
  ansible.builtin.systemd_service:
    name: "{{ item }}.service"
    state: reloaded
  loop: "{{ _sso_monitoring_waits | select('match', 'reload ') | map('split') | map('last') | unique }}"
  vars: *waits

- name: Check that every server is monitored
  ansible.builtin.uri:
    url: "http://{{ _sso_monitoring_prometheus }}/api/v1/targets?state=active"
    return_content: true
    use_proxy: false
  vars: &unreached
    _sso_unwatched: >-
      {{ '_monitoring.settings.list_unreached' | holdfast.sso._decide(servers=groups['sso_servers'], targets=__sso_targets.json.data.activeTargets) }}
  register: __sso_targets
  until: __sso_targets.json is defined and _sso_unwatched | length == 0
  # Wait for two scrapes, and 30 s more for a server that is restarting.
  retries: "{{ (2 * (sso_monitoring_scrape_seconds | int) + 30) // 3 }}"
  delay: 3
  changed_when: false
  failed_when: __sso_targets.json is not defined
  when: not ansible_check_mode

- name: Name the servers that are not monitored, and what to do
  holdfast.sso._report:
    msg: >-
      {{ ['Prometheus on ' ~ inventory_hostname ~ ' does not reach:'] + _sso_unwatched
         + ['On each of them, see `systemctl status ssod`. If it runs there, open its port to ' ~ inventory_hostname
            ~ '. If a certificate is refused, run renew_certificates.yml.',
            'Prometheus continues to try: http://' ~ _sso_monitoring_prometheus ~ '/targets on ' ~ inventory_hostname ~ ' shows when it works.'] }}
  vars: *unreached
  when: not ansible_check_mode and _sso_unwatched | length > 0
