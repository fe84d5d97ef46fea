---
DOCUMENTATION:
  name: site_summary
  short_description: "Internal: write the summary at the end of site.yml"
  version_added: 0.2.0
  author:
    - Holdfast maintainers (!UNKNOWN)
  description:
    - Says what to copy to a safe place, where the snapshots go, who is notified, and when the first certificate expires.
    - It looks at the files on the control node, but reads no secret.
  options:
    _input:
      description: For each host of the environment, the result of M(holdfast.sso.host_summary). Empty for a host that was not asked.
      type: dict
      required: true
    environment:
      description: The name of the environment.
      type: str
      required: true
    pki_dir:
      description: The directory of the environment's CA.
      type: str
      required: true
    backup_dir:
      description: The directory with the backups of the master secret.
      type: str
      required: true
    passphrase_file:
      description: The file with the passphrase of the backups.
      type: str
      required: true
    rclone_config:
      description: The configuration of rclone.
      type: str
      required: true
    program_dir:
      description: The directory with the certificates of programs.
      type: str
      required: true
    listener_dir:
      description: The directory of the event listener.
      type: str
      required: true
    own_prometheus:
      description: The hosts with a Prometheus that the role C(monitoring) does not run.
      type: list
      elements: str
      default: []
    external_database:
      description: Whether somebody else manages the SSO database.
      type: bool
      default: false
    check_mode:
      description: Whether the run was in check mode.
      type: bool
      default: false

EXAMPLES: |
  - name: Show the summary of one host
    ansible.builtin.debug:
      msg: >-
        {{ {'m1': report} | holdfast.sso.site_summary(
             environment='test', pki_dir='pki', backup_dir='backup', passphrase_file='backup/passphrase', rclone_config='rclone.conf',
             program_dir='programs', listener_dir='events') }}

RETURN:
  _value:
    description: The summary, in several lines.
    type: str
