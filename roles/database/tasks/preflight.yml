---
- name: Refuse what cannot work
  holdfast.sso._database_survey:
    scope: inventory
