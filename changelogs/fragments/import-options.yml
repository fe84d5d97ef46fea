---
minor_changes:
  - ssoctl import - C(--only) imports one application, configuration or mapping of an export. C(POST /v1/import) has the member C(only).
