---
breaking_changes:
  - >-
    deliveries - refuse ``&&``, ``||``, ``|`` and ``;`` between commands in ``check`` and ``validate``. Only the first command ran, so a wrong
    value could pass. Write ``sh -c '...'``.
bugfixes:
  - ssod - notice a restore into the running database, which closes no connection. The status said that all was well until somebody read a lost value.
  - application_config - ``state=absent`` deletes a configuration that a restored database lacks. It reported ``ok``, and the value was still served.
  - deliveries - warn if a quote or another symbol ends a value with ``|raw`` early, in an env file, a shell script, YAML or nginx.
  - deliveries - warn before a file replaces a symbolic link, and refuse a new ``dest`` that is a directory.
  - ssoctl - ``database repair`` says how to keep an application that the restore has brought back.
