---
minor_changes:
  - molecule - the scenario ``containers`` provisions an environment in podman's containers, kills the master, and promotes the standby.
  - site.yml - on a new server in a container, name a private ``/run`` or a connection that cannot copy into memory, before any change.
  - ssod - the Python package has a README, its licence and classifiers.
  - scripts/test - take about two minutes, and need only Python and git. The other tests are in ``scripts/test medium``, which replaces ``processes``.
bugfixes:
  - playbooks - say why a module has not started in a container of podman, instead of failing with an error about ``pipelining``.
  - samples - the scenario of the role ``invoices`` fails if it has no host, instead of passing.
