---
bugfixes:
  - ssoctl - ``--to`` and ``--since`` refuse a time that they used to misread, such as ``2024-03-05 10.30``, ``2024-03-05 10-15`` or
    ``2024-03-05+01:00``.
  - history_info - refuse a number as ``since``, as ``GET /v1/changes`` now does. ``20240305`` was read as seconds since 1970.
