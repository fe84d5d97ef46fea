---
minor_changes:
  - "role client - works with ``strategy: free``. No client waits for another one, and the control node builds ``ssoctl`` once for each platform."
  - delivery - a task that changes nothing asks only about its own deliveries, so those of other tasks no longer slow it down.
  - "``ssoctl deliver status`` and ``ssoctl deliver check`` ask systemd about each unit, instead of about each file."
  - status.yml - show a revoked client without deliveries as ``REVOKED``.
  - remove_client.yml, exposure.yml and change_password.yml - repeat all warnings in the last lines.
