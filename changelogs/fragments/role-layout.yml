---
minor_changes:
  - >-
    roles - each ``tasks/main.yml`` lists the steps of its role, and says when each runs. The entry points in ``argument_specs.yml`` are
    unchanged. Other task files have moved into directories.
