---
# Receives events from Alertmanager, or from ssod's own webhook, when the master is lost, and runs a playbook that reacts. See
# docs/operations/event-driven-promotion.md.
# Only clients with a certificate of the environment's CA are accepted. The playbook also checks every report itself.
# The source does not say which certificate has sent a message. So no message approves anything, and nothing of it reaches the playbook's options.
- name: React to a lost master
  hosts: all
  gather_facts: false
  sources:
    - name: Listen for Alertmanager
      eda.builtin.webhook:
        host: "{{ sso_event_address }}"
        port: "{{ sso_event_port }}"
        certfile: "{{ sso_event_directory }}/tls/server.pem"
        keyfile: "{{ sso_event_directory }}/tls/server.key"
        cafile: "{{ sso_event_directory }}/tls/ca.pem"
  rules:
    - name: The master is lost
      condition: >-
        event.payload.status == "firing"
        and event.payload.commonLabels.alertname == "SsoMasterLost"
        and event.payload.commonLabels.environment == vars.sso_environment
      # Two Alertmanagers and the webhook of every server may all report the same loss.
      throttle:
        once_within: 20 seconds
        group_by_attributes: [event.payload.commonLabels.environment]
      action:
        run_playbook:
          name: holdfast.sso.answer_lost_master
          extra_vars:
            sso_event_environment: "{{ sso_environment }}"
            sso_event_directory: "{{ sso_event_directory }}"
            sso_event_notify: "{{ sso_event_notify }}"
            sso_event_mode: "{{ sso_event_mode }}"
            sso_event_grace: "{{ sso_event_grace }}"
