---
bugfixes:
  - >-
    playbooks - a slow ssh login or a slow sudo no longer makes a host count as dead. A login gets your timeout, and at least 30 s.
    Many plays allowed only 3 s, and ignored ``--timeout``, ``ansible.cfg`` and the inventory.
  - playbooks - a server that needs more than 15 s to answer no longer counts as dead. The run warns, with the measured time.
  - >-
    playbooks - no longer advise a promotion while other servers are attached to the master. ``status.yml`` then only says which servers
    are fit to become the master.
  - >-
    remove_client.yml, remove_server.yml, add_server.yml - fail after their last step if a unit has not worked with its newest files
    within two minutes. They only warned.
  - database, database_cluster - a task fails if somebody cancels its wait for a synchronous standby. It reported success.
  - roles - queries to a frozen PostgreSQL, the reading of an audit log and ``sso_event_notify`` no longer wait without a limit.
