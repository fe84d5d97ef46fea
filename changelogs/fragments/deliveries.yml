---
security_fixes:
  - >-
    deliveries - refuse a value that the program may misread, and keep the old file. Such a value was delivered as ``current``, at most with a
    warning. ``012345`` became 5349 in YAML, and ``pa$word1`` became ``pa`` in an env file. In a shell script or an env file with ``|json`` or
    ``|raw``, whoever could store a value could run a command as the user who read that file, and so read all that this user could read.
breaking_changes:
  - >-
    site.yml and the role client - refuse to upgrade while a host delivers a value that may be misread. Before it changes anything, the run names
    each such delivery with the escape to add, and prints no value. Add the escape to the template. If a task ``holdfast.sso.delivery`` has the
    template, run that task. Then run ``site.yml`` again. Files that are delivered stay. Test values of ``sso_mock_values`` are refused in the same way.
  - >-
    deliveries - a new delivery is refused if its ``dest`` is a symbolic link, because the link's target would keep the old value. Name the target,
    or remove the link.
  - >-
    deliveries - ``reload`` and ``restart`` of a new delivery cannot name a socket, timer or path unit, because a running service would keep the
    old value. Name the service. A delivery that has such a unit already goes on, with its warning.
  - >-
    site.yml - waits for the unit of each new or changed entry of ``sso_deliveries``, as the task ``delivery`` does. It fails if a delivery has left
    a unit down that worked before. Repair that unit, or correct the entry. For many clients, raise Ansible's ``forks``.
  - >-
    deliveries - a new credential restarts its unit without the ``spread``, and the run waits for the result. With a long ``spread``, a wrong value
    could leave the unit down. To add a credential to a few hosts at a time, use ``serial`` or ``--limit``.
bugfixes:
  - >-
    deliveries - a new ``owner``, ``group`` or ``mode`` reloads or restarts the unit, and is reverted if the unit fails. A ``chmod`` by hand
    causes one reload or restart too.
  - >-
    deliveries - for a target, restart only the parts that run or have failed. The restart of the target also started services that you had
    stopped or disabled. A service that the target only wants needs ``PartOf=`` to be restarted.
  - >-
    remove_client.yml, remove_server.yml - keep the delivery service while a unit has not worked with its newest files, so that the old files can
    come back. The run then fails after all other steps. Run it again to remove the service.
  - >-
    site.yml, status.yml - name the cause if the address of a server needs a fact that the run has not read.
