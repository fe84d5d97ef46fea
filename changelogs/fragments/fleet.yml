---
major_changes:
  - delivery - this new module lets a role keep its own files and credentials current, beside those of other roles and of ``sso_deliveries``.
  - exposure - this new playbook lists what a host or a person may read and has read, and which of those values are still current.
    ``remove_client.yml`` ends with that list. ``ssoctl audit summary`` reads the log of one server.
breaking_changes:
  - client - if ``sso_deliveries`` is not set, its earlier entries stay, with a warning. Write ``[]`` to remove them.
  - change_password - with two accounts, it refuses if a host may read the value, and does not answer or is not in the inventory. That host could
    be locked out. ``sso_unchecked_hosts`` accepts it.
  - client - if a new or changed entry of ``sso_deliveries`` fails on the host, the host gets its earlier entries back. The failed one held back
    the other files of its unit.
security_fixes:
  - docs - the guide for ansible-vault put staging and production into one application. Each of its users can read all its configurations.
minor_changes:
  - application - ``add_users`` and ``remove_users`` leave the other users alone. A warning names the certificates that ``users`` removes, and a
    principal with a ``*``.
  - client - a run names each delivery that it removes, a misspelt variable, and the old certificate of a rebuilt host. An unchanged client takes
    fewer tasks.
bugfixes:
  - remove_client and remove_server - name each server that has not confirmed the removal. It could go on serving the host.
  - remove_server - says that the delivered files and credentials stay on the host.
  - status - shows the deliveries that a host has, whatever its variables are, and names a client whose list of servers is old.
  - playbooks - those that change the servers name the clients that they have not updated.
  - client - keeps a server that is still enrolled, even if the inventory lacks it.
  - change_password - asks each host that may read the value, even without ``sso_deliveries``.
  - client - ``sso_control_dir`` may use ``inventory_dir`` although the clients come from a second inventory.
