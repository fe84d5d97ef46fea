---
release_summary: |
  Any server can become the master, no program goes back to an older value unless a person decides so, and a delivery takes no working
  service down.

  **With 0.3.0, these people could read values that were not theirs.** If a case applies to you, change the values:

  - The users of a new application could read the values of a deleted one with the same name. This needed a server that had been cut off from
    the database, or ``ssoctl database repair --newer-rows restore``.
  - A removed user could read again after a second restore of the database. Check the users of your applications if you have restored twice.
  - Users who were added after a field was removed could read its values, if a repair had written them back.
  - If you have followed the guide for ansible-vault, staging can read the values of production. Give each its own application.
  - Root on a host could read the passphrase and the backup of an interrupted run, in ``/run`` or ``/dev/shm``, until the next run or boot.
  - A removed server that was once a client could still read with that key. Run ``remove_client.yml`` for it.
  - A revoked certificate could read if its request reached a server just as that server first read the database.
  - A former standby kept a sealed copy of the keyring. The upgrade destroys it. Rotate the master secret if such a disk has left your control.

  Know this too before you upgrade:

  - **A delivery now goes back to its old files if its unit fails.** For a unit that ends or restarts by design, set ``revert: false``.
  - **A playbook fails if it has no host for its work.** Such runs ended with 0.
  - After a restore of the database, programs keep the newer values until you run ``ssoctl database repair --newer-rows``.

  To upgrade:

  1. Run ``ssoctl snapshot create`` on the master.
  2. Install 0.4.0 on the control node. Run ``site.yml --check``, and then ``site.yml`` with all servers and clients.

  ``docs/operations/porting.md`` has the details, and the way back.
