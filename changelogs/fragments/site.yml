---
minor_changes:
  - scripts/docs - build the manual as a site with search, in ``reports/site``. ``scripts/test ci`` builds it too, and fails on a broken link.
