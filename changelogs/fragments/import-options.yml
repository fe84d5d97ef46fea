---
minor_changes:
  - ssoctl import - C(--only) imports one application, configuration or mapping of an export. C(POST /v1/import) has the member C(only).
  - ssoctl import - C(--replace) replaces entries that exist and are different, and names what changes. C(POST /v1/import) has the parameter C(replace).
bugfixes:
  - ssoctl import - a role without members counts as unchanged, so a second import reports no change.
  - ssoctl import - an entry without values that exists with values is refused as different, instead of causing an internal error.
