---
minor_changes:
  - rotation - old versions are re-encrypted too, and ``ssoctl secret prune`` keeps the secrets that they need.
  - recovery - the drill and ``ssoctl secret prove`` decrypt a sample of the old versions. Principals get their new names in the history too.
