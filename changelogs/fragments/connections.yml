---
minor_changes:
  - ssod - local programs and units wait while ``ssod`` restarts, instead of getting an error. systemd keeps the unix sockets and the loopback
    ports open. This begins with the first restart after the upgrade. With ``sso_manage_selinux``, the module allows it.
bugfixes:
  - ssod - a reload no longer closes idle TLS connections without warning, which lost requests of busy programs. A connection ends after its
    next answer, or at once if its CA was removed.
  - ssod - answer a client that closes its sending side after its request, as socat does.
  - ssod - a unit no longer gets an empty credential if ``ssod`` is killed or stopped while it waits for the database.
