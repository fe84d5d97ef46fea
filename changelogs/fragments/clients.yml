---
major_changes:
  - client - a new role for the hosts of the group ``sso_clients``, which never have the master secret. ``sso_deliveries`` keeps their files and
    systemd credentials current, and reloads their units. ``remove_client.yml`` removes such a host.
minor_changes:
  - ssoctl - on a client, connect over mutual TLS, and go on to the next server if one fails. Add the command ``deliver``.
  - status.yml - show the deliveries of each host, and the hosts that are behind.
bugfixes:
  - ssod.client - do not raise ``AttributeError`` in the next request after ``ssod`` has announced the end of a connection, at a restart or a new certificate.
