---
minor_changes:
  - client - the delivery service now writes its metrics with ``prometheus-client``, so the number ``1`` appears as ``1.0``. Names, labels
    and values stay the same. Clients no longer get ``httptools``.
bugfixes:
  - ssod - the file ``audit.anchor`` is now synced to the disk, so a power cut cannot leave it empty.
