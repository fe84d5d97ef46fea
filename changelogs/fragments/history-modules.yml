---
minor_changes:
  - application - the option ``history`` sets how many versions are kept, and for how many days deleted entries are kept.
    ``application_info`` returns these limits.
