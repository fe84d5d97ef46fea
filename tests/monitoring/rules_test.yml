---
# Tests for `promtool test rules`. tests/unit/roles/monitoring/test_alert_rules.py runs them on roles/monitoring/templates/rules.yml.j2 with the
# role's defaults. Each series is scraped every 5 s, which is less often than by default. "_" is a failed scrape. After it, the series is
# stale.
rule_files: [rules.yml]
evaluation_interval: 5s
tests:
  - name: the alert for a master without power comes within 30 s, but not before a restart could have ended
    interval: 5s
    input_series:
      - {series: 'ssod_master_active{job="ssod",environment="prod",server="m1"}', values: "1 1 1 stale"}
      - {series: 'ssod_master_active{job="ssod",environment="prod",server="m2"}', values: "0x40"}
      - {series: 'up{job="ssod",environment="prod",server="m1"}', values: "1 1 1 0x40"}
      - {series: 'up{job="ssod",environment="prod",server="m2"}', values: "1x40"}
    alert_rule_test:
      - {eval_time: 25s, alertname: SsoMasterLost, exp_alerts: []}
      - eval_time: 30s
        alertname: SsoMasterLost
        exp_alerts:
          - exp_labels: {environment: prod, severity: critical}
            exp_annotations:
              summary: "prod has no master: encryption stops unless a takeover is due"
              description: Servers that have the keyring can still decrypt. Run ssoctl status on any server. It says why, and what to do.
              runbook_url: https://example.com/runbooks/master-lost.md
      - eval_time: 75s
        alertname: SsoServerDown
        exp_alerts:
          - exp_labels: {job: ssod, environment: prod, server: m1, severity: critical}
            exp_annotations:
              summary: the SSO server m1 of prod does not answer
              description: If ssod is down, programs on that host cannot encrypt or decrypt. If only the network is down, they can still decrypt.
              runbook_url: https://example.com/runbooks/server-down.md

  - name: a restart of the master, or a network failure of 10 s, causes no alert
    interval: 5s
    input_series:
      - {series: 'ssod_master_active{job="ssod",environment="prod",server="m1"}', values: "1 1 stale _ 0 1x20"}
      - {series: 'up{job="ssod",environment="prod",server="m1"}', values: "1 1 0 0 1x20"}
    alert_rule_test:
      - {eval_time: 10s, alertname: SsoMasterLost, exp_alerts: []}
      - {eval_time: 20s, alertname: SsoMasterLost, exp_alerts: []}
      - {eval_time: 60s, alertname: SsoMasterLost, exp_alerts: []}
      - {eval_time: 60s, alertname: SsoServerDown, exp_alerts: []}

  - name: an environment without any server that answers has no master either, and another environment is not affected
    interval: 5s
    input_series:
      - {series: 'up{job="ssod",environment="prod",server="m1"}', values: "0x40"}
      - {series: 'up{job="ssod",environment="other",server="o1"}', values: "1x40"}
      - {series: 'ssod_master_active{job="ssod",environment="other",server="o1"}', values: "1x40"}
    promql_expr_test:
      - expr: count by (environment) (ALERTS{alertname="SsoMasterLost", alertstate="firing"})
        eval_time: 60s
        exp_samples: [{labels: '{environment="prod"}', value: 1}]

  - name: two masters for one scrape, as in a promotion, cause no alert, but two masters for longer do
    interval: 5s
    input_series:
      - {series: 'ssod_master_active{environment="prod",server="m1"}', values: "1 1 0x10 1x20"}
      - {series: 'ssod_master_active{environment="prod",server="m2"}', values: "0 1x40"}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="SsoTwoMasters", alertstate="firing"}', eval_time: 30s}
      - expr: count(ALERTS{alertname="SsoTwoMasters", alertstate="firing"})
        eval_time: 90s
        exp_samples: [{labels: "{}", value: 1}]

  - name: a standby that is not fit, or one that does not answer, cannot be promoted
    interval: 1m
    input_series:
      - {series: 'ssod_may_become_master{environment="prod",server="m1"}', values: "1x30"}
      - {series: 'ssod_may_become_master{environment="prod",server="m2"}', values: "1x30"}
      - {series: 'ssod_may_become_master{environment="one",server="o1"}', values: "1x30"}
      - {series: 'ssod_fit_as_master{environment="prod",server="m1"}', values: "1x30"}
      - {series: 'ssod_fit_as_master{environment="prod",server="m2"}', values: "1x10 0x20"}
      - {series: 'ssod_fit_as_master{environment="one",server="o1"}', values: "1x30"}
      - {series: 'ssod_master_active{environment="prod",server="m1"}', values: "1x30"}
      - {series: 'ssod_master_active{environment="prod",server="m2"}', values: "0x30"}
      - {series: 'ssod_master_active{environment="one",server="o1"}', values: "1x30"}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="SsoNoPromotableStandby"}', eval_time: 9m}
      - {expr: 'ALERTS{alertname="SsoNoPromotableStandby", alertstate="firing"}', eval_time: 14m}
      - expr: count by (environment) (ALERTS{alertname="SsoNoPromotableStandby", alertstate="firing"})
        eval_time: 17m
        exp_samples: [{labels: '{environment="prod"}', value: 1}]

  - name: each of the other alerts fires after its time, and not before
    interval: 1m
    input_series:
      - {series: 'ssod_attached{environment="prod",server="s1"}', values: "1x5 0x20"}
      - {series: 'ssod_can_decrypt{environment="prod",server="s1"}', values: "1x5 0x20"}
      - {series: 'ssod_can_decrypt{environment="prod",server="s3"}', values: "1x5 0x20"}
      - {series: 'ssod_audit_writable{environment="prod",server="s1"}', values: "1x30"}
      - {series: 'ssod_audit_writable{environment="prod",server="s3"}', values: "1x5 0x20"}
      - {series: 'ssod_database_reachable{environment="prod",server="s1"}', values: "1x5 0x20"}
      - {series: 'ssod_backed_up{environment="prod",server="m1"}', values: "0x30"}
      - {series: 'ssod_backed_up{environment="prod",server="s1"}', values: "0x30"}
      - {series: 'ssod_master_active{environment="prod",server="m1"}', values: "1x30"}
      - {series: 'ssod_info{environment="prod",server="m1",key_id="aa"}', values: "1x30"}
      - {series: 'ssod_info{environment="prod",server="s1",key_id="bb"}', values: "1x30"}
      - {series: 'ssod_info{environment="prod",server="s2",key_id=""}', values: "1x30"}
      - {series: 'ssod_info{environment="other",server="o1",key_id=""}', values: "1x30"}
      - {series: 'ssod_info{environment="other",server="o2",key_id="cc"}', values: "1x30"}
      - {series: 'ssod_certificate_days_left{environment="prod",server="s1"}', values: "20x30"}
      - {series: 'ssod_certificate_days_left{environment="prod",server="m1"}', values: "21x30"}
      - {series: 'ssod_certificate_not_renewed{environment="prod",server="m1"}', values: "1x30"}
      - {series: 'ssod_certificate_not_renewed{environment="prod",server="s1"}', values: "0x30"}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="SsoServerDetached", alertstate="firing"}', eval_time: 7m}
      - expr: count by (alertname, server) (ALERTS{alertstate="firing"})
        eval_time: 12m
        exp_samples:
          - {labels: '{alertname="SsoServerDetached", server="s1"}', value: 1}
          - {labels: '{alertname="SsoNoKeyring", server="s1"}', value: 1}
          - {labels: '{alertname="SsoAuditUnavailable", server="s3"}', value: 1}
          - {labels: '{alertname="SsoDatabaseUnreachable", server="s1"}', value: 1}
          - {labels: '{alertname="SsoNotBackedUp", server="m1"}', value: 1}
          - {labels: '{alertname="SsoCertificateExpires", server="s1"}', value: 1}
          - {labels: '{alertname="SsoCertificateNotRenewed", server="m1"}', value: 1}
          - {labels: '{alertname="SsoKeyIdsDiffer"}', value: 1}

  - name: a rollback of the database or of a server is reported once for its environment
    interval: 1m
    input_series:
      - {series: 'ssod_database_losses{environment="database",server="m1"}', values: "2x5"}
      - {series: 'ssod_secrets_missing{environment="database",server="m1"}', values: "0x5"}
      - {series: 'ssod_database_losses{environment="database",server="s1"}', values: "2x5"}
      - {series: 'ssod_secrets_missing{environment="database",server="s1"}', values: "0x5"}
      - {series: 'ssod_database_losses{environment="disk",server="m1"}', values: "0x5"}
      - {series: 'ssod_secrets_missing{environment="disk",server="m1"}', values: "1x5"}
      - {series: 'ssod_local_copy_newer_rows{environment="values",server="m1"}', values: "1x5"}
      - {series: 'ssod_local_copy_newer_rows{environment="well",server="m1"}', values: "0x5"}
      - {series: 'ssod_database_losses{environment="well",server="m1"}', values: "0x5"}
      - {series: 'ssod_secrets_missing{environment="well",server="m1"}', values: "0x5"}
    promql_expr_test:
      - expr: count by (environment) (ALERTS{alertname="SsoRolledBack", alertstate="firing"})
        eval_time: 3m
        exp_samples:
          - {labels: '{environment="database"}', value: 1}
          - {labels: '{environment="disk"}', value: 1}
          - {labels: '{environment="values"}', value: 1}

  - name: an overdue place is reported once, although all servers report it
    interval: 3s
    input_series:
      - {series: 'ssod_snapshot_overdue{environment="prod",server="m1",place="offsite:"}', values: "0x9 1x20"}
      - {series: 'ssod_snapshot_overdue{environment="prod",server="s1",place="offsite:"}', values: "0x9 1x20"}
      - {series: 'ssod_snapshot_overdue{environment="prod",server="m1",place="server m1"}', values: "0x30"}
      - {series: 'ssod_snapshot_unsaved_seconds{environment="prod",server="m1",place="offsite:"}', values: "873+3x30"}
      - {series: 'ssod_snapshot_unsaved_seconds{environment="prod",server="s1",place="offsite:"}', values: "873+3x30"}
      - {series: 'ssod_snapshot_unsaved_seconds{environment="prod",server="m1",place="server m1"}', values: "5x30"}
    promql_expr_test:
      - expr: count by (place) (ALERTS{alertname="SsoSnapshotsOverdue", alertstate="firing"})
        eval_time: 60s
        exp_samples: [{labels: '{place="offsite:"}', value: 1}]

  - name: vanished values are reported once, although all servers report them
    interval: 3s
    input_series:
      - {series: 'ssod_values_vanished{environment="prod",server="m1"}', values: "0x9 1x20"}
      - {series: 'ssod_values_vanished{environment="prod",server="s1"}', values: "0x9 1x20"}
    promql_expr_test:
      - expr: count(ALERTS{alertname="SsoValuesVanished", alertstate="firing"})
        eval_time: 60s
        exp_samples: [{labels: '{}', value: 1}]

  - name: values that expire are counted once, although the master and a standby report them
    interval: 3s
    input_series:
      - {series: 'ssod_values_expiring{environment="prod",server="m1",days="30"}', values: "0x9 2x20"}
      - {series: 'ssod_values_expiring{environment="prod",server="m2",days="30"}', values: "0x9 2x20"}
      - {series: 'ssod_values_expiring{environment="prod",server="m1",days="7"}', values: "0x9 1x20"}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="SsoValueExpires", alertstate="firing"}', eval_time: 24s}
      - expr: count(ALERTS{alertname="SsoValueExpires", alertstate="firing"})
        eval_time: 60s
        exp_samples: [{labels: '{}', value: 1}]

  - name: a rejected row is reported after ten seconds, even if only one plain server knows it
    interval: 3s
    input_series:
      - {series: 'ssod_rows_rejected{environment="prod",server="m1"}', values: "0x30"}
      - {series: 'ssod_rows_rejected{environment="prod",server="s1"}', values: "0x9 1x9 0x10"}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="SsoRowsRejected", alertstate="firing"}', eval_time: 39s}
      - expr: count by (server) (ALERTS{alertname="SsoRowsRejected", alertstate="firing"})
        eval_time: 48s
        exp_samples: [{labels: '{server="s1"}', value: 1}]
      - {expr: 'ALERTS{alertname="SsoRowsRejected", alertstate="firing"}', eval_time: 75s}

  - name: a secret is old after a year. time() counts from the start of the test, so the secret was created long before
    interval: 1m
    input_series:
      - {series: 'ssod_secret_created_timestamp_seconds{environment="old",server="m1"}', values: "-31536001x130"}
      - {series: 'ssod_secret_created_timestamp_seconds{environment="young",server="m1"}', values: "-31500000x130"}
      # It is detached, and has missed a rotation.
      - {series: 'ssod_secret_created_timestamp_seconds{environment="young",server="s1"}', values: "-63000000x130"}
    promql_expr_test:
      - expr: count by (environment) (ALERTS{alertname="SsoSecretOld", alertstate="firing"})
        eval_time: 2h
        exp_samples: [{labels: '{environment="old"}', value: 1}]

  - name: a takeover is reported for ten minutes, with the new master
    interval: 5s
    input_series:
      - {series: 'ssod_takeover_timestamp_seconds{environment="prod",server="m1"}', values: "0x6 30x200"}
      - {series: 'ssod_takeover_timestamp_seconds{environment="prod",server="m2"}', values: "0x6 30x200"}
      - {series: 'ssod_took_over{environment="prod",server="m1"}', values: "0x200"}
      - {series: 'ssod_took_over{environment="prod",server="m2"}', values: "0x6 1x200"}
    promql_expr_test:
      - expr: count by (server) (ALERTS{alertname="SsoMasterReplaced", alertstate="firing"})
        eval_time: 60s
        exp_samples: [{labels: '{server="m2"}', value: 1}]
      - expr: count by (server) (ALERTS{alertname="SsoMasterReplaced", alertstate="firing"})
        eval_time: 11m
        exp_samples: []

  - name: a takeover names the server that took over, also if another server has become the master since
    interval: 5s
    input_series:
      - {series: 'ssod_takeover_timestamp_seconds{environment="prod",server="m1"}', values: "0x6 30x200"}
      - {series: 'ssod_takeover_timestamp_seconds{environment="prod",server="m2"}', values: "0x6 30x200"}
      - {series: 'ssod_took_over{environment="prod",server="m1"}', values: "0x200"}
      - {series: 'ssod_took_over{environment="prod",server="m2"}', values: "0x6 1x200"}
      - {series: 'ssod_master_active{environment="prod",server="m1"}', values: "0x15 1x200"}
      - {series: 'ssod_master_active{environment="prod",server="m2"}', values: "0x6 1x9 0x200"}
    promql_expr_test:
      - expr: count by (server) (ALERTS{alertname="SsoMasterReplaced", alertstate="firing"})
        eval_time: 200s
        exp_samples: [{labels: '{server="m2"}', value: 1}]

  - name: paused takeovers are reported if the pause lasts, and stopped takeovers after a minute
    interval: 30s
    input_series:
      - {series: 'ssod_takeover_paused{environment="prod",server="m1"}', values: "1x60"}
      - {series: 'ssod_takeover_stopped{environment="other",server="m1"}', values: "1x60"}
      # Without the database, it does not know that they were resumed.
      - {series: 'ssod_takeover_paused{environment="lost",server="m2"}', values: "1x60"}
      - {series: 'ssod_takeover_stopped{environment="lost",server="m2"}', values: "1x60"}
      - {series: 'ssod_database_reachable{environment="lost",server="m2"}', values: "0x60"}
    promql_expr_test:
      - expr: count by (alertname, environment) (ALERTS{alertname!="SsoDatabaseUnreachable", alertstate="firing"})
        eval_time: 5m
        exp_samples: [{labels: '{alertname="SsoTakeoversStopped", environment="other"}', value: 1}]
      - expr: count by (alertname, environment) (ALERTS{alertname!="SsoDatabaseUnreachable", alertstate="firing"})
        eval_time: 16m
        exp_samples:
          - {labels: '{alertname="SsoTakeoversStopped", environment="other"}', value: 1}
          - {labels: '{alertname="SsoTakeoversPaused", environment="prod"}', value: 1}

  - name: a delivery that stays bad causes an alert, and one that is bad for a minute does not
    interval: 1m
    input_series:
      - {series: 'holdfast_delivery_state{instance="web1",delivery="/etc/a",state="reverted"}', values: "0 1 0 1 1x10"}
      - {series: 'holdfast_delivery_state{instance="web1",delivery="/etc/a",state="unit-failed"}', values: "0 0 1 0 0x10"}
      - {series: 'holdfast_delivery_state{instance="web1",delivery="/etc/b",state="failed"}', values: "0 1 0x10"}
      - {series: 'holdfast_delivery_state{instance="web1",delivery="/etc/b",state="pending"}', values: "1 0 1x10"}
    alert_rule_test:
      - {eval_time: 3m, alertname: SsoDeliveryFailed, exp_alerts: []}
      - eval_time: 4m
        alertname: SsoDeliveryFailed
        exp_alerts:
          - exp_labels: {instance: web1, delivery: /etc/a, severity: critical}
            exp_annotations:
              summary: /etc/a on web1 does not have the newest value, or its unit fails
              description: Run ssoctl deliver status there. It says why.
              runbook_url: https://example.com/runbooks/delivery-failed.md

  - name: a host without contact, and one whose certificate ends, cause an alert
    interval: 1m
    input_series:
      - {series: 'holdfast_delivery_last_contact_timestamp_seconds{instance="web1"}', values: "0x10"}
      - {series: 'holdfast_delivery_last_contact_timestamp_seconds{instance="web2"}', values: "0+60x10"}
      - {series: 'holdfast_delivery_certificate_expiry_timestamp_seconds{instance="web1"}', values: "9000000x10"}
      - {series: 'holdfast_delivery_certificate_expiry_timestamp_seconds{instance="web2"}', values: "900000x10"}
    alert_rule_test:
      - {eval_time: 5m, alertname: SsoDeliveryCutOff, exp_alerts: []}
      - eval_time: 7m
        alertname: SsoDeliveryCutOff
        exp_alerts:
          - exp_labels: {instance: web1, severity: warning}
            exp_annotations:
              summary: web1 gets no changes from Holdfast
              description: The service holdfast-deliver is stopped, or no SSO server answers it. The host keeps its files.
              runbook_url: https://example.com/runbooks/delivery-failed.md
      - eval_time: 7m
        alertname: SsoClientCertificateExpires
        exp_alerts:
          - exp_labels: {instance: web2, severity: warning}
            exp_annotations:
              summary: the certificate with which web2 gets its deliveries ends soon
              description: After that, the host keeps its files, and gets no changes. Run renew_certificates.yml.
              runbook_url: https://example.com/runbooks/delivery-failed.md
