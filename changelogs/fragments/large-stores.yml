---
minor_changes:
  - ssoctl - long tables, such as those of ``config list`` and ``expiring``, are printed several times as fast.
  - application_config_info - without ``name``, it reads up to 1,000 configurations in one request, through the new route
    ``POST /v1/applications/{application}/config-batch``. The audit log still has a line for each.
  - ssoctl - the delivery service needs less memory and starts faster if it has many applications.
  - ssoctl - ``export`` shows its progress at a terminal. ``export``, ``rights check`` and ``import`` need less CPU time.
bugfixes:
  - ssod - for each page of an export, of ``rights check``, or of old versions, PostgreSQL read the index of all the rest of the application.
    So the time grew with the square of the application's size.
