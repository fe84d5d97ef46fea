---
bugfixes:
  - ssod - a reload opens the audit log again even if it refuses the configuration. Before, lines went to the rotated file.
  - ssod - each reload names the sections of C(ssod.toml) that differ from those in use, and so need a restart.
