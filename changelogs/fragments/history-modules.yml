---
minor_changes:
  - application - the option ``history`` sets how many versions are kept, and for how many days deleted entries are kept.
    ``application_info`` returns these limits.
  - history - the new module rolls back or undeletes a configuration, a mapping or a whole application, and destroys old versions.
  - history_info - the new module lists changes and versions, and reads an old version of a configuration without its masked values.
