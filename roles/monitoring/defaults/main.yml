---
sso_event_address: "{{ ansible_host | default(inventory_hostname) }}"
sso_event_directory: "{{ lookup('ansible.builtin.env', 'HOME') }}/.config/holdfast/{{ sso_environment }}/events"
sso_event_user: "{{ lookup('ansible.builtin.env', 'USER') or 'root' }}"

# scripts/reference generates the rest of this file from the argument specifications.
sso_environment: default
sso_monitoring_install: true
sso_monitoring_directory: /etc/prometheus/holdfast
sso_monitoring_listen: 127.0.0.1
sso_monitoring_scrape_seconds: 3
sso_alertmanager_receiver: {}
sso_alert_runbooks: "https://example.com/runbooks"
sso_alert_master_lost_seconds: 15
sso_alert_certificate_days: 21
sso_alert_secret_days: 365
sso_event_port: 5005
sso_event_mode: ask
sso_event_grace: 10
sso_event_notify: []
