---
major_changes:
  - deliveries - the files of one unit change together. The service then watches the unit for ``settle``, and brings the old files back if it fails.
    The new state is ``reverted``. ``revert`` turns this off, and ``ssoctl deliver retry`` tries again. ``check`` tests the files in their real places.
breaking_changes:
  - deliveries - a restart waits until no file has changed for 3 s, and the state is ``pending`` during the watch. ``deliver status --wait`` includes it.
  - deliveries - a file stays old if another file of its unit with the same configuration fails, because the unit would get a mixture.
  - deliveries - with ``restart``, an edited file is put back only once for each value. After that it stays ``modified`` until ``ssoctl deliver retry``.
  - deliveries - these are refused, because the program would misread them or not start - a password with a colon in a ``.pgpass``, lines that leave
    a block in a YAML file, and a credential that is too large for systemd.
  - site - refuses a new file in the ``RuntimeDirectory=`` of its unit, a restart that the unit refuses, and a new credential for a timer, a target or
    a path. This includes those of a rebuilt host.
  - change_password - stops before it changes the target if the new value does not fit into a delivery. Afterwards, it waits for up to two minutes,
    and fails if a host has refused the value, or its unit does not work.
minor_changes:
  - deliveries - the escapes ``pgpass``, ``properties``, ``nginx``, ``indent`` and ``base64decode``, and warnings for values that may be misread.
  - deliveries - metrics for node_exporter in ``sso_client_metrics_directory``, three alerts, and a warning 30 days before the certificate ends.
bugfixes:
  - deliveries - a unit that crashes again and again is ``unit-failed``. A unit that a person has stopped stays stopped, whatever its exit code was.
  - deliveries - a restart kills no running job of ``Type=oneshot``, and is not refused by ``StartLimitBurst=``. A reload waits for the end of a start.
  - deliveries - a hung command holds up only its own unit, and retries back off.
  - deliveries - files directly in ``/root`` can be written, and directories below ``/run`` are made at each boot.
  - deliveries - a file keeps its SELinux label and its ACL.
  - deliveries - the credential of an instance no longer hides that of its template.
  - deliveries - an expired certificate is named as the cause.
  - deliveries - the time to read a template grows linearly with the placeholders on one line.
  - samples - the configuration for nginx misread a password with a dollar sign.
