---
argument_specs:
  main:
    short_description: Monitor an environment with Prometheus and Alertmanager
    description:
      - Scrapes every SSO server over mutual TLS, with a certificate of its own, and installs alert rules (docs/operations/monitoring.md).
      - Also uses the variables of the role C(pki).
    author: Holdfast maintainers
    options:
      sso_environment:
        description: Name of this environment. Every metric and alert has it as the label C(environment).
        type: str
        default: default
      sso_monitoring_install:
        description:
          - Whether to install and configure the distribution's Prometheus and Alertmanager.
          - With C(false), the role only writes the alert rules, the list of servers, the certificate and a scrape configuration into
            O(sso_monitoring_directory), for a Prometheus that you already have.
        type: bool
        default: true
      sso_monitoring_directory:
        description: Directory for all files that this role makes.
        type: path
        default: /etc/prometheus/holdfast
      sso_monitoring_listen:
        description: Address on which Prometheus (port 9090) and Alertmanager (port 9093) listen. Neither authenticates its users.
        type: str
        default: 127.0.0.1
      sso_monitoring_scrape_seconds:
        description: Seconds between two scrapes of a server, and between two evaluations of a rule.
        type: int
        default: 3
      sso_alertmanager_receiver:
        description:
          - Where Alertmanager sends alerts. Write a receiver of Alertmanager's configuration without its C(name), for example with
            C(webhook_configs) or C(email_configs).
        type: dict
        default: {}
      sso_alert_runbooks:
        description: URL at which your people read the pages of docs/runbooks. Every alert links to one of them.
        type: str
        default: https://example.com/runbooks
      sso_alert_master_lost_seconds:
        description: Seconds without a master after which an alert fires. A restart of ssod takes about five seconds.
        type: int
        default: 15
      sso_alert_certificate_days:
        description: An alert fires when a certificate has less than this many days left.
        type: int
        default: 21
      sso_alert_secret_days:
        description: An alert fires when the master secret is older than this many days.
        type: int
        default: 365
  listener:
    short_description: Prepare a control node to react to a lost master
    description:
      - Gives the control node a certificate of the environment's CA, and writes the variables file for the rulebook C(promote_lost_master).
      - Also uses the variables of the role C(pki).
    options:
      sso_environment:
        description: Name of this environment.
        type: str
        default: default
      sso_topology:
        description: How another server becomes the master. The role refuses a cluster, because a cluster replaces a lost master by itself.
        type: str
        default: standby_promotion
      sso_event_address:
        description: Address on which the listener accepts alerts.
        type: str
        default: "{{ ansible_host }}"
      sso_event_port:
        description: TCP port on which the listener accepts alerts.
        type: int
        default: 5005
      sso_event_mode:
        description: C(ask) prepares the promotion and asks a person to confirm it. C(promote) promotes a standby without asking.
        type: str
        choices: [ask, promote]
        default: ask
      sso_event_grace:
        description: Seconds in which the master may come back by itself.
        type: int
        default: 10
      sso_event_directory:
        description:
          - Directory for the listener's certificate, its variables, and promotions that wait for a confirmation.
          - By default C(~/.config/holdfast/ENVIRONMENT/events), where ENVIRONMENT is O(sso_environment).
        type: path
      sso_event_notify:
        description: A program, with its arguments, that notifies a person. It gets the question on standard input.
        type: list
        elements: str
        default: []
      sso_event_user:
        description: The user who runs the rulebook. By default the user who runs the playbook.
        type: str
