---
minor_changes:
  - >-
    history - ``ssod`` keeps the last 10 versions of each configuration and mapping, and deleted entries for 30 days. An application can
    choose other limits, or none.
  - >-
    ssoctl - undo a mistake with ``config rollback``, ``config undelete``, ``application rollback --to TIME`` and ``application undelete``.
    ``config history``, ``config get --version`` and ``changes`` show what has happened. ``config destroy`` removes an old version for good.
    ``mapping`` has ``history``, ``rollback``, ``undelete`` and ``destroy`` too. The API and the Python client can do the same.
  - ssoctl - a deletion names the systemd units that load the value, and says how to undo it.
  - ssoctl - ``config put`` with ``--set``, ``--ask`` or ``--file`` does not read the other values.
bugfixes:
  - >-
    ssoctl - ``config put``, ``mapping put``, ``mapping enable``, ``mapping disable``, ``application users``, ``application enable`` and
    ``application disable`` do not fail because somebody else writes at the same time, unless you give ``--if-version``.
  - history - version numbers do not start again after a deletion, so an outdated ``if_version`` cannot overwrite a newer value.
