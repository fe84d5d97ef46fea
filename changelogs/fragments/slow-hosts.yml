---
bugfixes:
  - >-
    playbooks - a slow ssh login or a slow sudo no longer makes a host count as dead. A login gets your timeout, and at least 30 s.
    Many plays allowed only 3 s, and ignored ``--timeout``, ``ansible.cfg`` and the inventory.
  - playbooks - a server that needs more than 15 s to answer no longer counts as dead. The run warns, with the measured time.
