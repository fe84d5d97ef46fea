---
major_changes:
  - >-
    A colleague, a new laptop or a job needs only the inventory, ssh and one file, ``admin.key``. The servers keep the CA, encrypted under that key, and
    the backup of the master secret. So there is no folder to pull or commit, and AWX needs no volume.
  - The inventory, ``admin.key`` and a snapshot recover everything, and clients keep their certificates. Snapshots and dumps contain the encrypted CA.
  - The lock is on the servers, so it keeps out the runs of all machines. A killed run blocks the next one for at most 45 s, and never blocks a promotion.
breaking_changes:
  - >-
    The first ``site.yml`` takes the control node's folder over, and writes ``admin.key``. Run it with the newest folder, on a workstation, while every
    server answers. Give the key to your colleagues and jobs, and put it into your password manager. Then remove ``pki`` and ``backup/passphrase*``, but keep
    a copy if you may go back to 0.5.0. If these files are outside ``sso_control_dir``, first set ``sso_admin_key_file``.
    ``docs/operations/upgrade.md`` has the steps.
  - >-
    ``sso_pki_dir`` gets only ``ca.pem``, ``ca-new.pem`` and ``former.pem``. The playbooks no longer write ``ca.key``, ``ca.crl``, ``issued``, ``.lock``,
    ``backup/passphrase`` or the history files, and list no changed files at their end. If a script of yours signs with ``ca.key``, use
    ``issue_certificate.yml -e sso_program_request=FILE``. If it needs the passphrase, read that from ``admin.key`` (``docs/operations/backups.md``).
  - >-
    ``sso_backup_passphrase_file`` only opens backups, or gives a new environment its first passphrase. To set your own later, run
    ``change_passphrase.yml -e sso_new_passphrase_file=FILE``.
  - >-
    ``change_passphrase.yml`` also replaces ``admin.key``, and needs every server. Remove a dead server first, and give the new key to your colleagues and
    jobs afterwards. If the run is interrupted, repeat it on the same machine.
  - >-
    Only ``backup_secret.yml`` changes the recipients or the shares, and it needs every server. Run it after you edit ``sso_backup_recipients`` or
    ``sso_backup_shares``, because ``site.yml`` refuses the difference. To go back to a passphrase, run ``change_passphrase.yml``.
  - >-
    ``restore_database.yml``, ``remove_server.yml`` and ``rebuild_cluster.yml`` need the present ``admin.key``. Before, they worked with an old folder. Make
    sure that whoever is on call has the key. Promotions, the status, lookups and deliveries need none, unless a promotion restores a backup.
  - >-
    ``issue_certificate.yml``, and every setup or renewal of a client, need a login with root's rights on one server, also with ``--limit``. Give that to
    whoever runs them.
  - >-
    ``issue_certificate.yml`` makes a new key if this control node lacks ``programs/NAME``, and says so. Copy all the new files to the program, and revoke the
    earlier key with the file that the playbook names. To keep a program's key, renew on the machine that has its folder, or use a signing request.
  - >-
    A job of AWX or of a CI system refuses to write ``admin.key`` or shares, even on a volume. Make the first run of an environment, the upgrade from 0.5.0,
    ``change_passphrase.yml`` and new shares on a workstation, or set ``HOLDFAST_RUNNER=false``. For dumps, set ``sso_environment_backup_dir`` to a
    directory outside the job's home.
  - >-
    ``recover.yml`` refuses ``admin.key`` if ``sso_environment`` is not the name in the snapshot. Keep the name. Give a copy of an environment only the
    passphrase, in ``sso_backup_passphrase_file``.
  - >-
    If all servers of an external database are lost, copy ``admin.json`` from the unpacked snapshot to ``sso_backup_dir``, and run the first ``site.yml``
    with ``-e sso_servers_are_lost=true``. ``docs/operations/external-database.md`` has the steps.
  - >-
    ``sso_ca_key_is_lost`` and ``sso_backup_new_passphrase`` make a new admin key if nobody has the old one. Copy no files from the hosts for that, and run
    ``backup_secret.yml`` after ``rotate_ca.yml``. If you have the key, and want another passphrase, run ``change_passphrase.yml``.
minor_changes:
  - The playbooks try every earlier passphrase, so an old backup or snapshot needs no ``sso_backup_passphrase_file``.
  - A restore, a recovery, a removal and the rebuild of a cluster make their backup even if the inventory names old recipients. They keep the present ones.
