---
argument_specs:
  main:
    short_description: Give this host ssoctl, a certificate, and the files and credentials of sso_deliveries
    description:
      - The host runs no C(ssod), and never has the master secret. The servers know it as C(certificate:NAME), where NAME is its inventory name.
      - The role grants nothing. Add the host to the C(users) of each application that it may read.
      - On an SSO server, the role only sets up the deliveries, with the certificate of C(ssod).
    author: Holdfast maintainers
    options: &options
      sso_deliveries:
        description:
          - The files and systemd credentials that this host keeps current (docs/guide/deliveries.md), besides those of M(holdfast.sso.delivery).
          - If it is not set, its earlier entries stay. V([]) removes them.
        type: list
        elements: dict
        options:
          template:
            description: A Jinja template on the control node, with placeholders such as C(@sso(billing/db/password)).
            type: str
          dest:
            description: The full path of the file that the template becomes.
            type: str
          owner:
            description: The owner of the file. By default root.
            type: str
          group:
            description: The group of the file. By default the primary group of its owner.
            type: str
          mode:
            description: The permissions of the file, in quotes. By default C("0600").
            type: str
          validate:
            description: A command that must accept the new file before it replaces the old one. C(%s) is the path of a copy.
            type: str
          check:
            description: A command, such as C(nginx -t), that runs before and after the files are replaced. If it stops passing, the old files return.
            type: str
          credential:
            description: Instead of a template, the name of a systemd credential.
            type: str
          value:
            description: The content of the credential, as C(APPLICATION/CONFIGURATION/FIELD). Add C(|base64decode) for a binary one.
            type: str
          unit:
            description: The unit that loads the credential.
            type: str
          reload:
            description: A unit to reload after a change of the file.
            type: str
          restart:
            description: A unit to restart after a change.
            type: str
          spread:
            description: Each host waits a random part of this time before the reload or restart. By default C(30s) for a restart, and C(0s) for a reload.
            type: str
          settle:
            description: How long the unit must work after the reload or restart. By default C(15s).
            type: str
          revert:
            description: Whether the old files return if the unit fails with the new ones. By default true.
            type: bool
      sso_client_metrics_directory:
        description: The directory of node_exporter's textfile collector. While it exists, the service writes its metrics there. Empty means never.
        type: str
        default: /var/lib/prometheus/node-exporter
      sso_client_group:
        description: The members of this Unix group can use C(ssoctl) on a client, and so read every value that the host may read.
        type: str
        default: root
  remove:
    short_description: Revoke the certificates of a client, and take its name out of all applications and roles
    description: Runs on the SSO servers. C(remove_client.yml) then stops the deliveries on the client.
    options:
      <<: *options
      sso_removed_client:
        description: The inventory name of the client.
        type: str
        required: true
  exposure:
    short_description: List what a host or a person may read and has read, and which of those values are still current
    description: Runs on the SSO servers, for C(exposure.yml).
    options:
      sso_principal:
        description: The host or person, as C(certificate:NAME) or C(user:NAME). A name alone is that of a certificate.
        type: str
        required: true
