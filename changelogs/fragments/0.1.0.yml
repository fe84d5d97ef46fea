---
release_summary: >-
  The first release of Holdfast, a highly available master secret server for Linux. The collection provisions and operates an environment, and its
  daemon C(ssod) encrypts and decrypts for the programs on every host.
major_changes:
  - site.yml - sets up one host, a master with standbys, or a Pacemaker cluster on Debian 12 and 13. It also upgrades servers one by one, and goes one
    version back. Hosts need no internet access (docs/operations/topologies.md, docs/operations/upgrade.md).
  - "Lost masters - a standby takes over by itself, a cluster moves the master, or you run promote_master.yml. All servers continue to decrypt meanwhile."
  - "The master secret - it is never used before a verified backup of it exists. Backups open with a passphrase, an age identity, or k of n shares.
    rotate_secret.yml replaces the secret while programs work. backup_environment.yml, drill.yml and recover.yml cover the loss of everything."
  - "Programs - read configurations and credentials from C(ssod) through its HTTP API, the Python client, systemd credentials, C(ssoctl exec), or Ansible
    lookups and modules. The kernel or a certificate identifies the caller, so no password has to be stored. issue_certificate.yml issues such a
    certificate."
  - "Existing programs - C(ssod) answers a part of the OpenBao API (docs/guide/openbao-api.md)."
  - "Enterprise Single Sign-On - C(ssoctl original) imports applications, configurations and mappings from its files (docs/guide/coming-from-entsso.md)."
  - "Servers - add_server.yml and remove_server.yml change the environment without a restart. A removed server is refused within a second.
    renew_certificates.yml and rotate_ca.yml replace certificates while connections work. You can also use certificates of your own CA."
  - "Monitoring - a status page, metrics, alert rules with runbooks, a dashboard, C(ssoctl check-health), and events to a webhook or a program."
  - "Audit log - every disclosure and every change is one line, chained to the line before it. C(ssoctl audit verify) finds changed and missing lines."
