---
_sso_monitoring_user: prometheus
_sso_monitoring_tls: "{{ sso_monitoring_directory }}/tls"
_sso_monitoring_alertmanager: "{{ sso_monitoring_listen | holdfast.sso.host_port(9093) }}"
# Each has a package of the same name.
_sso_monitoring_units:
  prometheus:
    command: >-
      /usr/bin/prometheus --config.file={{ sso_monitoring_directory }}/prometheus.yml
      --web.listen-address={{ sso_monitoring_listen | holdfast.sso.host_port(9090) }}
    files: ["{{ sso_monitoring_directory }}/prometheus.yml", "{{ sso_monitoring_directory }}/rules.yml"]
    port: 9090
    dropin: /etc/systemd/system/prometheus.service.d/holdfast.conf
    stamp: /run/holdfast-prometheus
  prometheus-alertmanager:
    command: >-
      /usr/bin/prometheus-alertmanager --config.file={{ sso_monitoring_directory }}/alertmanager.yml --cluster.listen-address=
      --web.listen-address={{ _sso_monitoring_alertmanager }}
    files: ["{{ sso_monitoring_directory }}/alertmanager.yml"]
    port: 9093
    dropin: /etc/systemd/system/prometheus-alertmanager.service.d/holdfast.conf
    stamp: /run/holdfast-alertmanager
