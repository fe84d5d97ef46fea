---
bugfixes:
  - server role - remove only the role's own directories from C(sso_wheelhouse) and C(/opt/ssod). Other directories there were deleted too.
