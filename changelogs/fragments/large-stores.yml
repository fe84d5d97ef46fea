---
minor_changes:
  - ssoctl - long tables, such as those of ``config list`` and ``expiring``, are printed several times as fast.
  - application_config_info - without ``name``, it reads up to 1,000 configurations in one request, through the new route
    ``POST /v1/applications/{application}/config-batch``. The audit log still has a line for each.
  - ssoctl - the delivery service needs less memory and starts faster if it has many applications.
