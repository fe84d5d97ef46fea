---
ancestor: null
releases:
  0.1.0:
    changes:
      bugfixes:
        - cluster - fence one member at a time. After two members rebooted together,
          one could be switched off while it fenced the other. The cluster then ran
          nothing for almost two minutes.
        - database_cluster - move the database's address even if Pacemaker changes
          its plan while the primary moves. The address could stay on the old primary,
          and encryption then stopped for about half a minute. Run ``site.yml`` to
          apply the change.
        - master_secret_backup - read a new backup back from the disk, not from the
          page cache.
        - monitoring - the alert ``SsoNoKeyring`` also fires for this server, and
          its text names both causes.
        - ssod - a server that has not reached the database since its start refuses
          to decrypt. Its health, status and metrics now say so. Before, they said
          that it could decrypt.
        - ssod - check the master's keyring while the SSO database is lost too. A
          server uses the canaries that it read last.
        - ssod - refuse to issue a ticket while the master secret has no verified
          backup, with the problem ``not-backed-up``.
        - ssod - try to connect less often while the SSO database is lost. The attempts
          of all servers slowed down a PostgreSQL that was recovering.
      major_changes:
        - Audit log - every disclosure and every change is one line, chained to the
          line before it. ``ssoctl audit verify`` finds changed and missing lines.
        - Enterprise Single Sign-On - ``ssoctl original`` imports applications, configurations
          and mappings from its files (docs/guide/coming-from-entsso.md).
        - Existing programs - ``ssod`` answers a part of the OpenBao API (docs/guide/openbao-api.md).
        - Lost masters - a standby takes over by itself, a cluster moves the master,
          or you run promote_master.yml. All servers continue to decrypt meanwhile.
        - Monitoring - a status page, metrics, alert rules with runbooks, a dashboard,
          ``ssoctl check-health``, and events to a webhook or a program.
        - Programs - read configurations and credentials from ``ssod`` through its
          HTTP API, the Python client, systemd credentials, ``ssoctl exec``, or Ansible
          lookups and modules. The kernel or a certificate identifies the caller,
          so no password has to be stored. issue_certificate.yml issues such a certificate.
        - Servers - add_server.yml and remove_server.yml change the environment without
          a restart. A removed server is refused within a second. renew_certificates.yml
          and rotate_ca.yml replace certificates while connections work. You can also
          use certificates of your own CA.
        - The master secret - it is never used before a verified backup of it exists.
          Backups open with a passphrase, an age identity, or k of n shares. rotate_secret.yml
          replaces the secret while programs work. backup_environment.yml, drill.yml
          and recover.yml cover the loss of everything.
        - site.yml - sets up one host, a master with standbys, or a Pacemaker cluster
          on Debian 12 and 13. It also upgrades servers one by one, and goes one version
          back. Hosts need no internet access (docs/operations/topologies.md, docs/operations/upgrade.md).
      minor_changes:
        - ssoctl - start in about half the time, by loading only the command that
          is run.
      release_summary: The first release of Holdfast, a highly available master secret
        server for Linux. The collection provisions and operates an environment, and
        its daemon ``ssod`` encrypts and decrypts for the programs on every host.
      security_fixes:
        - ssod - encrypt a backup again if age chose a low work factor for the passphrase
          because the machine was busy. To check an existing backup, see ``docs/reference/formats.md``.
    fragments:
      - 0.1.0.yml
      - backup-work-factor.yml
      - database-address.yml
      - fence-one-at-a-time.yml
      - fewer-connection-attempts.yml
      - health-without-database.yml
      - promises-8-and-9.yml
      - ssoctl-start.yml
    modules:
      - description: Manage an affiliate application.
        name: application
        namespace: ''
      - description: Manage a configuration of an application.
        name: application_config
        namespace: ''
      - description: Read the configurations of an application.
        name: application_config_info
        namespace: ''
      - description: Read affiliate applications.
        name: application_info
        namespace: ''
      - description: Manage a credential mapping of an application.
        name: credential_mapping
        namespace: ''
      - description: Read the credential mappings of an application.
        name: credential_mapping_info
        namespace: ''
      - description: Generate or rotate the master secret.
        name: master_secret
        namespace: ''
      - description: Keep a verified backup of the master secret in a file on the
          managed host.
        name: master_secret_backup
        namespace: ''
      - description: Make sure that servers have the current master secret.
        name: master_secret_distribution
        namespace: ''
      - description: Read the key ids of the master secret and its backup.
        name: master_secret_info
        namespace: ''
      - description: Restore the master secret from a backup file.
        name: master_secret_restore
        namespace: ''
      - description: Make a server the master secret server, or step it down.
        name: master_server
        namespace: ''
      - description: Read which server is the master secret server.
        name: master_server_info
        namespace: ''
      - description: Import files of Enterprise Single Sign\-On.
        name: original_import
        namespace: ''
      - description: Enrol or remove an SSO server.
        name: server
        namespace: ''
      - description: Read the state of the SSO servers.
        name: server_info
        namespace: ''
      - description: Manage the members of an environment\-wide role.
        name: sso_role
        namespace: ''
      - description: Read the members of the environment\-wide roles.
        name: sso_role_info
        namespace: ''
      - description: Give a systemd unit a stored value as a credential.
        name: unit_credential
        namespace: ''
      - description: Read which values systemd units may read.
        name: unit_credential_info
        namespace: ''
    plugins:
      lookup:
        - description: Read a configuration of an application.
          name: config
          namespace: null
        - description: Look up your own credentials in an application.
          name: credential
          namespace: null
    release_date: '2026-12-26'
  0.2.0:
    changes:
      breaking_changes:
        - pki role - ``sso_certificate_days`` no longer defaults to 397. Unless you
          set it, certificates last as long as the CA, so an environment keeps working
          if nobody runs a playbook. The next ``site.yml`` replaces the certificates
          of the hosts, with the same keys and without a restart. Run ``event_listener.yml``
          for an event listener, and ``issue_certificate.yml`` for each program. To
          keep short certificates, set ``sso_certificate_days`` to 397.
        - pki role - a certificate that is valid for longer than ``sso_certificate_days``
          is replaced. ``sso_certificate_renew_days`` does not renew a certificate
          that lasts as long as the CA.
        - playbooks - a job of AWX, ansible-runner or a CI system no longer makes
          a CA, a passphrase, a backup or a dump, unless ``sso_control_dir`` is on
          a mounted volume. For a CA or a passphrase, it also needs a vault password.
          On a runner that keeps its files, set the environment variable ``HOLDFAST_RUNNER=false``.
        - site.yml, add_server.yml, recover.yml - refuse every other distribution
          before a host is changed. If ``ssod`` already runs on one, name the most
          similar platform in ``sso_distribution``, such as ``debian 13``.
        - site.yml, add_server.yml, recover.yml - test the ports between the hosts,
          and refuse to run if a needed one is closed. If the test is wrong for your
          network, set ``sso_check_ports`` to false.
        - ssod - a group that only the calling process has counts only if the system
          unit of the process names it in ``Group=`` or ``SupplementaryGroups=``.
          Groups from ``newgrp``, ``pam_group``, ``setpriv``, a setgid program or
          ``--group-add`` of a container grant nothing. Before you upgrade, add such
          users to the group on the host, with ``usermod --append --groups GROUP USER``.
        - ssod - the groups of a unit count only if ``dbus.service`` runs and ``/proc``
          is mounted without ``hidepid=``. On other hosts, install ``dbus`` and remove
          that option before you upgrade, or add the unit's user to the group.
      bugfixes:
        - OpenBao API - answer each write with its own version, and make a new version
          for every write with ``cas``.
        - OpenBao API - refuse ``help``, ``metadata_cas`` and ``metadata_cas_required``
          instead of ignoring them, and ``list`` or ``scan`` on a path that has no
          list.
        - OpenBao API - report a wrong ``cas`` in the words that clients search for.
        - OpenBao API - support ``after``, ``limit``, ``scan`` and ``partial_failure_response_code``,
          so that a loop over the pages of a list ends.
        - SECURITY.md - say that the administrator of a ``group`` or ``host_group``
          application can join its users and read credentials without a ticket, that
          an SSO administrator can read everything, and that a stolen disk has a TLS
          key which gets the keyring.
        - backup_environment.yml - never reload or restart PostgreSQL, and leave no
          directory ``.part`` behind if the test of the backup cannot run.
        - backup_environment.yml, recover.yml - do not warn about an inventory without
          the group ``sso_database``.
        - database - ``--check`` no longer fails if PostgreSQL is stopped.
        - database - refuse a host that has the packages of PostgreSQL but no cluster,
          instead of skipping it.
        - docs - install the collection from a clone, with ``git+file://``. The pages
          named a repository that does not belong to this project.
        - docs/reference/api.md - names have at most 128 characters, not 256.
        - drill.yml - do not warn if there has been no recovery yet.
        - drill.yml - refuse ``--check`` with the reason, instead of failing in a
          template.
        - history - version numbers do not start again after a deletion, so an outdated
          ``if_version`` cannot overwrite a newer value.
        - master role - do not warn that the directory for backups is missing in the
          first run.
        - master role - in check mode, do not announce a passphrase that was not made.
        - monitoring - the texts of alerts and events no longer promise that every
          server can decrypt, or advise a promotion in every topology.
        - pki role - if the CA is in ``sso_control_dir``, leave a note in its default
          folder. The playbooks of commit 37b3534 stop at the note. Without it, they
          make a second CA and install it on all hosts.
        - recover.yml - move the tables of a dump to the schema ``public``, and refuse
          a dump with several environments.
        - rotate_secret.yml - refuse if the file with the passphrase is lost, as the
          other playbooks do. It made a new passphrase without being asked.
        - server role - remove only the role's own directories from ``sso_wheelhouse``
          and ``/opt/ssod``. Other directories there were deleted too.
        - site.yml - install each build of ``ssod`` into its own directory. An upgrade
          to another build with the same version overwrote the running installation,
          and ``ssod`` could not restart until the upgrade was complete.
        - ssoctl - ``config put``, ``mapping put``, ``mapping enable``, ``mapping
          disable``, ``application users``, ``application enable`` and ``application
          disable`` do not fail because somebody else writes at the same time, unless
          you give ``--if-version``.
        - ssoctl - ``exec`` and ``config watch`` wait in the same way.
        - ssoctl audit - tell a user without root why the log cannot be read, and
          exit with code 3, instead of calling ``ssod.toml`` refused.
        - ssoctl check-health - warn if no standby is fit, if no standby would take
          over, if the master does not confirm its mastership, or if SSO is disabled.
        - ssoctl config put --ask - store a value of several lines byte for byte.
          Refuse binary input and an empty pipe. If you have piped an SSH key into
          it, store the key again.
        - ssoctl config put --ask, ssoctl mapping put --ask - refuse pasted text that
          the terminal would cut.
        - ssoctl database migrate - refuse a schema in which another program has a
          table ``alembic_version``.
        - ssoctl import - a role without members counts as unchanged, so a second
          import reports no change.
        - ssoctl import - an entry without values that exists with values is refused
          as different, instead of causing an internal error.
        - ssoctl import - refuse a file that begins with ``*`` without a traceback.
        - ssoctl import, ssoctl mapping load - refuse YAML that would lose a ``!``
          or an unusual line break.
        - ssoctl mapping load - accept CSV cells as long as a value, keep the end
          of a quoted cell, and accept every character that JSON allows.
        - ssoctl original import - accept an XML document as a value in an export
          of the snap-in, and keep the line breaks of long values.
        - ssoctl original import - keep all configurations of a running server, also
          those with similar names and those beside settings of BTDF.
        - ssoctl original import - refuse values that it used to cut, and never change
          a value when it corrects the XML.
        - ssoctl original import, original_import - refuse placeholders such as ``$(Password)``.
          To store them, use ``--accept-placeholders`` or ``accept_placeholders``.
        - ssoctl selftest - do not say that decryption goes on if the server cannot
          decrypt.
        - ssod - "not seen for" counts from the loss of the master, and not from its
          last answer.
        - ssod - a lost master, a replaced master and a server that has stopped asking
          the master are no longer shown as attached.
        - ssod - a reload opens the audit log again even if it refuses the configuration.
          Before, lines went to the rotated file.
        - ssod - a server that had been cut off from the database could stop confirming
          its mastership for up to 20 s after it took over.
        - ssod - a server whose state changes while it writes its report no longer
          leaves the older state in the database.
        - ssod - a slow or locked read of the list of servers no longer shows living
          servers as ``SILENT``.
        - ssod - after a boot, a unit with ``LoadCredential=`` waits for up to 45
          s until the server has the keyring and has reached the database. Before,
          the unit failed at once. Add ``Restart=on-failure`` and ``RestartSec=5``
          to such units, for a database that takes longer.
        - ssod - after a restore of the database, never encrypt with a retired secret,
          and keep refusing revoked certificates. If the database has lost a rotation,
          servers refuse to encrypt with ``database-rolled-back`` until it is repaired.
        - ssod - close a connection to PostgreSQL at once if its login takes too long.
          Before, the abandoned attempts of many servers could use up the connections
          of a slow database, and keep it from recovering.
        - ssod - do not overwrite a sealed copy that has other secrets, or that belongs
          to another environment.
        - ssod - each reload names the sections of ``ssod.toml`` that differ from
          those in use, and so need a restart.
        - ssod - if a server freezes or loses its power during a write, the writes
          of other servers wait for up to 3 s. Before, they could fail with a lock
          timeout, and the master's lease could run out.
        - ssod - ignore the change notifications of other environments in the same
          database, and do not wait for their migrations.
        - ssod - keep every master secret until it is pruned. A master with an older
          keyring erased the newer secret on all servers. Now it gets the secret back
          from them.
        - ssod - recognize PgBouncer's transaction mode also if it resets each session,
          or if all connections are opened at the same moment.
        - ssod - send a request to another server again if that server has just closed
          the connection. After a reload of the master, a server could count as detached
          for a second.
        - ssod - the master can encrypt as soon as it has answered the verification
          of the first backup, also if its disk is slow.
        - ssod - the next step in refusals and on the status page fits the cause,
          such as an expired certificate or a wrong database password, and the topology.
          The page names ``crm_mon`` instead of ``pcs``.
        - ssod - use only the schema that the ``search_path`` names. A second environment
          in the same database worked in the tables of the first. Before you upgrade,
          check that a ``search_path`` in ``sso_database_url`` names the schema that
          has your tables. If it is unclear which tables are meant, ``ssod`` and ``ssoctl
          database migrate`` refuse, and say what to set (docs/reference/configuration.md).
        - ssod - with SQLite, no longer crash now and then while stopping.
        - ssod - with automatic takeovers, replace a master that cannot hand out the
          keyring, for example because its certificate has expired or its address
          has changed.
        - ssod and ssoctl - find the new primary after a failover if each database
          host has a PgBouncer. Before, they could refuse the new primary, or read
          from the former one.
        - ssod and ssoctl - trust the CAs of the host if the database's URL has ``sslrootcert=system``.
        - ssod.client - after a timeout, ``Unreachable`` names the time limit. ``AsyncClient``
          gave an empty reason.
      major_changes:
        - AWX and CI systems - the playbooks keep their files on a volume, encrypted
          with a vault password. The collection has a definition for ansible-builder,
          and works without a package index (docs/operations/awx.md).
        - Distributions - all roles run on Ubuntu 24.04. SSO servers and PostgreSQL
          run on RHEL, Rocky Linux and AlmaLinux 9 and 10. Both are tested only on
          stand-ins (docs/operations/requirements.md).
        - History - ``ssod`` keeps the last 10 versions of each configuration and
          mapping, and deleted entries for 30 days. One command undoes a wrong value,
          a deletion or a whole playbook run (docs/guide/history.md).
        - Patroni and managed PostgreSQL - ``ssod`` follows the primary, also behind
          PgBouncer. No cloud service has been tested (docs/operations/external-database.md).
        - Restored databases - servers notice what a restore or a failover has lost.
          They keep every master secret and every revocation, and ``ssoctl database
          repair`` writes them back (docs/runbooks/rolled-back.md).
        - Signed rights - write access to the database grants nothing. ``site.yml``
          signs the present rights once, and shows them (docs/operations/signed-rights.md).
        - Snapshots - the master saves the data and the keyring in one encrypted file
          within minutes of a change. ``site.yml`` turns this on. The standbys keep
          copies, and ``sso_snapshot_places`` adds directories and remotes of rclone
          (docs/operations/snapshots.md).
      minor_changes:
        - Any variable of the roles may refer to facts of its host. The playbooks
          read facts only if a variable needs them.
        - OpenBao API - add transit's ``rewrap``, for one value and for a batch.
        - OpenBao API - name unknown parameters in ``warnings``.
        - OpenBao API - read old versions with ``?version=``, list them in the metadata,
          and support ``delete``, ``undelete``, ``destroy`` and ``bao kv rollback``.
          ``bao kv delete`` can be undone. As in OpenBao, a deleted secret stays in
          the list, and counts for ``cas``.
        - The collection contains the example inventories and the samples.
        - The filters that the roles use have new names. ``*_faults`` is ``*_errors``,
          ``ca_goes_on`` is ``ca_step_is_due``, ``master_acts`` is ``master_is_active``,
          ``lost_master`` is ``failover_plan``, and ``fence_question`` is ``fence_status_input``.
          The old names still work.
        - application - the option ``history`` sets how many versions are kept, and
          for how many days deleted entries are kept. ``application_info`` returns
          these limits.
        - application_config, credential_mapping - warn of an SSH key that has lost
          its last line end.
        - backup_environment.yml - record in ``manifest.json`` whether rights were
          checked. Keep this file beside the dump, because ``recover.yml`` reads it.
        - docs - the pages are now in the folders ``guide``, ``operations``, ``reference``
          and ``internals``, and ``docs/README.md`` lists them. Some pages have a
          new name, or are part of another page. Messages name the new paths. The
          pages in ``docs/runbooks`` have not moved, so the links in alerts keep working.
        - drill.yml - test the newest snapshot, also with an external database. The
          newest dump is still tested if there is one, and both must pass. ``sso_snapshot``
          names one snapshot, and ``sso_snapshot=none`` tests only the dump.
        - history - the new module rolls back or undeletes a configuration, a mapping
          or a whole application, and destroys old versions.
        - history_info - the new module lists changes and versions, and reads an old
          version of a configuration without its masked values.
        - pki role - with ``sso_certificate_source=files``, each host checks, installs
          and loads the files that a tool such as certbot or certmonger has renewed
          on it, within a minute and without a playbook. This works for ``ssod``,
          PostgreSQL and Prometheus. ``ssod`` must keep its key, so use certbot's
          ``--reuse-key``.
        - playbooks - a lock in ``sso_control_dir`` refuses a second run that changes
          the environment, and names the first. ``status.yml``, ``promote_master.yml``
          and runs with ``--check`` take no lock.
        - playbooks - a refusal is printed once, with one reason on each line.
        - recover.yml - recover from a snapshot with ``sso_recover_snapshot``. It
          needs only the snapshot or its place, and the key to the backups.
        - recovery - the drill and ``ssoctl secret prove`` decrypt a sample of the
          old versions. Principals get their new names in the history too.
        - rights_adoption - new module that signs the rows without a valid signature.
          Check mode lists them.
        - rotation - old versions are re-encrypted too, and ``ssoctl secret prune``
          keeps the secrets that they need.
        - server - in a cluster topology, plain servers also get ``managed_by = "cluster"``,
          so that their messages point to the cluster.
        - server - sign an enrolment that has no valid signature. If such an enrolment
          is that of a standby, ``may_become_master`` is required.
        - server role - ``sso_firewalld_zone`` opens the ports in firewalld, and ``sso_manage_selinux``
          lets units load credentials under SELinux.
        - server role - enrol a new server through a server that has the keyring.
          The role logs in to that host, even if it is not part of the play.
        - server role - ssod is built with a locked version of setuptools, whose hash
          is checked.
        - server role - with ``sso_wheelhouse_archive``, the control node needs neither
          pip nor a package index. One command makes the archive on another machine.
        - server_info - return ``rights``.
        - site.yml - fetch the backup of the master secret again if the copy on the
          control node is altered.
        - site.yml - needs about half the time if nothing has changed, and refuses
          wrong variables of any server before it changes a host. It ends with a summary
          of what to copy to a safe place, where the snapshots go, who is notified,
          and when the first certificate expires.
        - ssoctl - ``config put`` with ``--set``, ``--ask`` or ``--file`` does not
          read the other values.
        - ssoctl - ``ssoctl --help`` lists the commands in groups, the common ones
          first, and begins with examples.
        - ssoctl - ``ssoctl database repair`` writes back what the database has lost.
          ``promote_master.yml`` and every activation do that too.
        - ssoctl - ``ssoctl rights check`` lists the rows that fail the check, and
          ``ssoctl rights adopt`` signs them (``POST /v1/rights/adopt``).
        - ssoctl - ``ssoctl servers enrol`` and ``ssoctl servers list`` warn if an
          enrolment is not signed. Enrol a new server on a server that has the keyring.
        - ssoctl - a deletion names the systemd units that load the value, and says
          how to undo it.
        - ssoctl - add ``snapshot create``, ``list``, ``status``, ``fetch``, ``unpack``
          and ``key``.
        - ssoctl - many messages and warnings are reworded. Exit codes and the members
          in the output of ``--json`` are unchanged.
        - ssoctl - undo a mistake with ``config rollback``, ``config undelete``, ``application
          rollback --to TIME`` and ``application undelete``. ``config history``, ``config
          get --version`` and ``changes`` show what has happened. ``config destroy``
          removes an old version for good. ``mapping`` has ``history``, ``rollback``,
          ``undelete`` and ``destroy`` too. The API and the Python client can do the
          same.
        - ssoctl audit show - ``--subject APP/NAME`` also finds the ``new version``
          and ``import store`` lines of the entry.
        - ssoctl audit show - say on standard error that the log is only that of this
          host.
        - ssoctl config put - ``--file FIELD=PATH`` stores a text file byte for byte.
        - ssoctl import - ``--only`` imports one application, configuration or mapping
          of an export. ``POST /v1/import`` has the member ``only``.
        - ssoctl import - ``--replace`` replaces entries that exist and are different,
          and names what changes. ``POST /v1/import`` has the parameter ``replace``.
        - ssoctl original decrypt - decrypts an export, so that you can correct what
          the import refuses.
        - ssod - ``GET /v1/status`` has the new field ``database.schema_fits``.
        - ssod - ``ssod_refusals_total`` no longer counts a client that disconnects
          while it waits for a change, or while it sends a small body.
        - ssod - a rotation also re-encrypts the signatures. It takes up to twice
          as long if each configuration or mapping has only one value.
        - ssod - every server remembers rotations, prunes, revocations, removals and
          changes of the master in ``ledger.json``, and reports what a restored database
          has lost. The status, ``ssoctl check-health``, the metrics ``ssod_database_losses``
          and ``ssod_secrets_missing``, and the alert ``SsoRolledBack`` show it. The
          database gets the table ``signed_record`` (schema 0011).
        - ssod - if keys can reach swap on a host, its status says so, ``ssoctl check-health``
          warns, and the metric ``ssod_memory_protected`` is 0.
        - ssod - read ``database.password_file`` for each new connection, so that
          a new password or token needs no restart.
        - ssod - repeated headers of a request are joined. So a request with two different
          ``Content-Type`` headers is refused.
        - ssod - requests need less CPU time. ``ssod`` reads HTTP with httptools itself,
          and no longer installs uvicorn and click.
        - ssod - servers continue to encrypt while a takeover is due. With ``sso_promotion=automatic``,
          they do so for ``sso_takeover_after`` plus 20 s, and in a cluster for 60
          s. They report the loss as before, but ``ssod_can_encrypt`` stays 1, and
          ``ssoctl check-health`` gives a warning until encryption stops. With ``manual``,
          a lost master still stops encryption.
        - ssod - set the time limits of its sessions behind PgBouncer too. The role
          no longer needs ``ALTER ROLE ... SET statement_timeout`` and the two other
          limits.
        - ssod - the master makes snapshots by itself, after changes, after each step
          of a rotation, and daily. A snapshot is one encrypted file with the data
          and the keyring. The database gets the table ``snapshot_place`` (schema
          0014).
        - ssod - the status has the new fields ``next``, ``promotion``, ``standing``,
          ``standbys`` and ``servers_read_at``. ``ssoctl status`` says what to do.
        - ssod - the status, ``ssoctl check-health``, the metric ``ssod_certificate_not_renewed``
          and the alert ``SsoCertificateNotRenewed`` report a renewed certificate
          that a host has refused.
        - ssod - the status, the status page, ``ssoctl check-health``, the audit log,
          the metrics ``ssod_rights_checked`` and ``ssod_rows_rejected``, and the
          alert and event ``SsoRowsRejected`` report rejected rows.
        - ssod - the status, the status page, ``ssoctl check-health``, the metrics
          ``ssod_snapshot_*``, and the alert and event ``SsoSnapshotsOverdue`` show
          the age of the oldest change that each place has not saved.
        - ssod - the version contains the id of the build, as in ``0.2.0+3f9a1c07b2de``.
          The status, the metric ``ssod_info`` and the new option ``ssoctl --version``
          show it.
        - ssod - with automatic takeovers, a standby repairs a change of master that
          the database has lost.
      release_summary: "Holdfast now backs itself up, undoes mistakes, notices a restored\
        \ database, and keeps working for years without a playbook run. It also runs\n\
        from AWX, without a package index, with Patroni, and on more distributions.\n\
        \nTo upgrade from 0.1.0:\n\n1. Read the breaking changes and the security\
        \ fixes below. Some need a change before the upgrade. If ``sso_database_url``\
        \ has a\n   ``search_path``, check that it names the schema with your tables.\n\
        2. Make a backup with ``backup_environment.yml`` of 0.1.0.\n3. Install 0.2.0\
        \ on the control node. Run ``site.yml --check``, and then ``site.yml`` with\
        \ all hosts. It migrates the database to schema 0014,\n   and restarts one\
        \ server at a time.\n4. Read the list of rights that ``site.yml`` has adopted,\
        \ and withdraw what you did not grant.\n5. Run ``ssoctl database repair``\
        \ on the master. It writes back the revocations that 0.1.0 has deleted.\n\
        6. Name a place outside the hosts in ``sso_snapshot_places``, and run ``site.yml``\
        \ again.\n7. For certificates that last as long as the CA, run ``event_listener.yml``\
        \ if you have an event listener, and ``issue_certificate.yml`` for\n   each\
        \ program.\n\n``docs/operations/upgrade.md`` has the details, and the way\
        \ back.\n"
      security_fixes:
        - ca, passphrase, program_certificate - refuse to choose between several vault
          passwords for a new secret file. The first one was used, such as the password
          of the vault id ``dev``. If you ran the playbooks with several, check the
          first line of the secret files in ``sso_control_dir``.
        - pki role - with ``sso_certificate_source=files``, refuse to give the private
          key of ``ssod`` to PostgreSQL, Prometheus or the event listener. If one
          of them runs on a server's host, name its present files in ``sso_service_certificate_file``
          and ``sso_service_certificate_key_file``, and give ``ssod`` a certificate
          with a new key, before you run ``site.yml``.
        - remove_server.yml - PostgreSQL refuses every certificate that was issued
          for the server's key, also one that ``ssod`` has never used. The CA keeps
          copies in ``issued`` in ``sso_pki_dir``, and issues no certificate for the
          key of a removed server.
        - ssod - a revocation no longer ends when the revoked certificate expires,
          because a later certificate may have the same key. ``ssoctl servers revoke``
          also takes an expired certificate. ``ssoctl database repair`` writes back
          the revocations of expired certificates that earlier versions have deleted
          from the database.
        - ssod - a user who is removed from a group loses its rights within 5 s. A
          new child of the user's old shell kept them, and so did every old process
          after a restart of ``ssod``. The same held for a changed primary group.
        - ssod - keep keys out of swap and core dumps. ``ssod``, its helper processes,
          and the commands of ``ssoctl`` that handle keys lock their memory and cannot
          be dumped. The unit has ``MemorySwapMax=0`` and ``LimitMEMLOCK=infinity``.
        - ssod - with ``check_rights = true``, only the certificate of ``ssod`` itself
          counts as a server's, as a caller and as the master. The certificate of
          PostgreSQL, Prometheus or the event listener on a server's host could get
          the master secret. ``site.yml`` issues the certificates of ``ssod`` again,
          with the same keys. With your own CA, it gives each server a list of the
          servers' keys instead.
        - ssod - write access to the SSO database gives nobody a value or the keyring.
          Servers sign enrolments, revocations, roles, applications, configurations,
          mappings and grants to units with the master secret. With ``check_rights``
          in ``ssod.toml``, a row without a valid signature grants nothing, and neither
          does a withdrawn right that is put back. The tables get the column ``signature``
          (schema 0012).
    fragments:
      - 0.2.0.yml
      - adopt-rights.yml
      - audit-show.yml
      - awx.yml
      - builds.yml
      - client-timeout.yml
      - database-and-backup-tasks.yml
      - docs-folders.yml
      - encrypt-during-takeover.yml
      - external-database.yml
      - filter-names.yml
      - group-removal.yml
      - history-and-secret.yml
      - history-modules.yml
      - history.yml
      - import-options.yml
      - install-from-a-clone.yml
      - keys-in-memory.yml
      - long-certificates.yml
      - master-role.yml
      - moved-control-dir.yml
      - one-request-path.yml
      - openbao-kv.yml
      - original-values.yml
      - other-peoples-folders.yml
      - platforms.yml
      - reload.yml
      - renewed-certificates.yml
      - rollback.yml
      - security-page.yml
      - server-role.yml
      - several-passwords.yml
      - shared-database.yml
      - signed-rights.yml
      - snapshots-daemon.yml
      - snapshots-recovery.yml
      - ssoctl-help.yml
      - ssod-certificates.yml
      - true-status.yml
      - units-at-boot.yml
      - values-unchanged.yml
      - wheelhouse-archive.yml
    modules:
      - description: Roll back, undelete or destroy old versions.
        name: history
        namespace: ''
      - description: Read who has changed what, and which versions are kept.
        name: history_info
        namespace: ''
      - description: Adopt the rights that are not signed.
        name: rights_adoption
        namespace: ''
    release_date: '2026-12-28'
  0.3.0:
    changes:
      bugfixes:
        - application_config - do not fail if another host of the play has written
          the same values at the same time.
        - backup_environment.yml - the directory of a new dump sorts after the earlier
          ones, even if the control node's clock is or was wrong.
        - backups, dumps, shares, exports and certificates - sync the files and their
          directories before reporting success, also on the control node.
        - drill.yml - a message of ``ssoctl`` no longer begins with ``ssoctl`` twice.
        - history_info - refuse a number as ``since``, as ``GET /v1/changes`` now
          does. ``20240305`` was read as seconds since 1970.
        - master_secret_backup - do not overwrite a backup that may have a secret
          which the new one lacks and which was never pruned. The module renames it
          to ``NAME.kept-CHECKSUM.age``, and returns this name as ``kept_as``. ``ssoctl
          secret backup`` and ``ssoctl secret rotate`` do the same, and the role ``master``
          keeps altered copies.
        - playbooks - on hosts that are set up already, a distribution that is not
          in the table of platforms, a systemd older than 250, and a failed test of
          the ports give a warning. Release 0.2.0 refused the run. These checks still
          refuse a new host.
        - recover.yml, restore_database.yml, drill.yml - systemd no longer reads a
          credential from ``/var/cache``, which the SELinux policy of Enterprise Linux
          forbids. ``recover.yml --check`` starts the same unit as the real run.
        - server role - logrotate skips the audit log while the host's clock is behind,
          and keeps two more files.
        - site.yml - warn if all hosts are new, but the control node has backups of
          this environment.
        - snapshots - a copy in a bucket that encrypts with KMS is no longer reported
          as corrupted.
        - snapshots - an S3 user who is limited to the folder of the place also works
          with rclone 1.72 and newer.
        - snapshots - places of rclone work with a Python that has no ``os.memfd_create``.
        - ssoctl - ``--to`` and ``--since`` refuse a time that they used to misread,
          such as ``2024-03-05 10.30``, ``2024-03-05 10-15`` or ``2024-03-05+01:00``.
        - ssoctl database repair - no longer claim that the database has lost nothing.
          The servers cannot know of lost values.
        - ssoctl original - say so if a file is cut off, instead of blaming its type,
          its password or its key.
        - ssoctl snapshot fetch, ssoctl snapshot unpack - report success only when
          the files and their names are on the disk.
        - ssod - PostgreSQL's ``transaction_timeout`` no longer ends a long snapshot
          or migration.
        - ssod - ``application rollback`` removes the grants to units that were made
          after the time, and names those that were changed or removed.
        - ssod - ``import --replace``, ``application rollback`` and ``database repair``
          work in short transactions, so a distant database no longer stops the master.
        - ssod - a clock that is wrong for up to a day no longer removes deleted values,
          retired secrets or other rows. After a jump of the host's or the database's
          clock, ``ssod`` logs a warning and pauses all expiry for 24 running hours.
          It also does so after it was stopped for more than 15 minutes, and on the
          first day after this upgrade.
        - ssod - a reload no longer closes idle TLS connections without warning, which
          lost requests of busy programs. A connection ends after its next answer,
          or at once if its CA was removed.
        - ssod - a rollback recognizes the user of a mapping in any spelling of a
          certificate's name.
        - ssod - a snapshot whose rows could not be restored, for example because
          a key exists twice, no longer counts as saved or displaces a good one.
        - ssod - a standby that has just been enrolled is no longer shown as ``not
          enrolled`` or without a keyring for some seconds.
        - ssod - a unit no longer gets an empty credential if ``ssod`` is killed or
          stopped while it waits for the database.
        - ssod - a wrong clock no longer changes the order of changes, master secrets
          and backups, and no longer silences an event.
        - ssod - a wrong clock removes no snapshot, and does not change which one
          is the newest.
        - ssod - an import, or a change of an application or a role, no longer fails
          if the database is lost right after it was stored.
        - ssod - answer a client that closes its sending side after its request, as
          socat does.
        - ssod - check every minute that each place still has its newest snapshot,
          and save it again if it is gone or damaged.
        - ssod - report a statement that the database cannot run as an internal error
          (500), and not as a lost database (503).
        - ssod - the OpenBao metadata of one configuration no longer reads all configurations
          of its application.
        - ssod - the status of the server that has the backup's file no longer calls
          the backup verified if this file is missing or different. ``ssoctl check-health``
          then warns, and ``site.yml`` makes a new backup. For this, the role ``master``
          lets the group ``ssod`` read the file.
        - ssod - when a server makes room on its disk, it keeps the last snapshot
          from before a loss, even if it also has a snapshot of 0.2.0 that is dated
          in the future.
        - ssod - work with SQLite 3.34, which EL 9 has. Setting a role, destroying
          a version, deleting an application and removing a server failed there.
        - ssod, site.yml - never begin a new environment on servers that have one.
          Both refuse an empty database and that of another environment. To begin
          again, remove the environment first (``docs/operations/removal.md``).
        - ssod.client - do not raise ``AttributeError`` in the next request after
          ``ssod`` has announced the end of a connection, at a restart or a new certificate.
        - status page - the table of the audit log no longer breaks words in the middle.
      major_changes:
        - change_password.yml - a new playbook that changes a password in its target
          with your own tasks, and never loses it. Two accounts can alternate, so
          that no login fails. ``ssoctl config stage``, ``activate`` and ``discard``
          do the same by hand (docs/guide/change-a-password.md).
        - client - a new role for the hosts of the group ``sso_clients``, which never
          have the master secret. ``sso_deliveries`` keeps their files and systemd
          credentials current, and reloads their units. ``remove_client.yml`` removes
          such a host.
        - restore_database - brings back the configurations and rights that are newer
          than the snapshot.
        - restore_database.yml - restores a lost database from the newest snapshot,
          or from a dump. It installs the database if needed, gives every server its
          address, removes a dead server that has left the inventory, and ends with
          a master.
        - ssod - a field of a configuration can have a date, and a PEM certificate
          has its own. The event ``SsoValueExpires`` comes 30, 7 and 1 days before.
          An expired value is still served.
        - ssod - a plain server without a master gets the keyring from a standby,
          only to decrypt.
        - ssod - servers with PostgreSQL keep a local copy, and start and serve without
          the database for ``sso_offline_max_age`` (30 days). This is on by default.
          A stolen disk of a standby without a TPM2 or a token now gives the values,
          and not only the keyring. Set the variable to 0 to turn it off.
      minor_changes:
        - application_config - add the option ``expires``. Warn when a task overwrites
          a password that was changed in its target too.
        - application_config - add the options ``generate``, ``merge`` and ``update``.
          Warn when a task removes a masked field or overwrites a rollback.
        - config and credential lookups - connect over mutual TLS if ``sso_lookup_certificate``
          is set, and go on to the next server if one fails. ``samples/awx-credential-type.yml``
          is a credential type for AWX.
        - database, database_cluster, recovery - a new database gets the collation
          ``C``, whose sort order no upgrade of the operating system changes.
        - import_variables.yml - a new playbook that stores variables of the inventory,
          and prints the lookups that replace them.
        - monitoring - add the alert ``SsoValueExpires``, for the metric ``ssod_values_expiring``.
        - roles - each ``tasks/main.yml`` lists the steps of its role, and says when
          each runs. The entry points in ``argument_specs.yml`` are unchanged. Other
          task files have moved into directories.
        - server_info - returns ``local_copy``, which says whether the server would
          start without the database.
        - snapshots - the roles copy keys, known hosts and a private CA for the remotes
          of rclone from the directory ``rclone.d`` beside ``sso_snapshot_rclone_config``,
          also in a recovery. They warn of a file that is named by another path, because
          empty hosts lack it.
        - ssoctl - ``database repair`` lists the newer rows of the local copies, and
          has the option ``--newer-rows``.
        - ssoctl - add ``config put --expires``, and the command ``expiring``. The
          status names a value that has been pending for a day.
        - ssoctl - commands start faster.
        - ssoctl - on a client, connect over mutual TLS, and go on to the next server
          if one fails. Add the command ``deliver``.
        - ssoctl config put - read ``.env`` files with ``--format dotenv``.
        - ssoctl database restore - fill the database of an existing server from a
          dump. ``database dump --database`` converts PostgreSQL to SQLite.
        - ssoctl snapshot find - list the snapshots in several places, the newest
          last, without a running ``ssod``.
        - ssod - ``GET /v1/secret`` has ``pruned_key_ids``, and ``GET /v1/status``
          has ``environment.backup_file``.
        - ssod - ``server.removed`` in ``GET /v1/status`` says whether the server
          knows that it was removed from the environment.
        - ssod - a rotation re-encrypts faster, and a batch of large values ends after
          4 MB.
        - ssod - a server refuses an older version than the one in its local copy,
          also after a restart.
        - ssod - a write takes 5 round trips to PostgreSQL, and concurrent writes
          of configurations share them.
        - ssod - an application has at most 5,000 users and 5,000 administrators.
          A longer list that is stored keeps working, but cannot grow.
        - ssod - generate passwords and keys with the member ``generate``, or with
          ``ssoctl config put --generate``.
        - ssod - if old snapshots cannot be removed, the status (``removal_error``),
          the status page, the metric ``ssod_snapshot_removal_failing`` and the summary
          of ``site.yml`` report it, and ``ssoctl check-health`` warns. For a place
          that forbids deleting, set ``delete`` to false.
        - ssod - if values vanish from the database without ``ssod``, the status,
          the metric ``ssod_values_vanished``, and the alert and event ``SsoValuesVanished``
          report it. Every place keeps the last snapshot from before, until the values
          are back or you run ``ssoctl snapshot release``.
        - ssod - local programs and units wait while ``ssod`` restarts, instead of
          getting an error. systemd keeps the unix sockets and the loopback ports
          open. This begins with the first restart after the upgrade. With ``sso_manage_selinux``,
          the module allows it.
        - ssod - start on a database that has lost its tables, and report that in
          the status.
        - ssod - the history names the fields that a change has removed, in the member
          ``removed``. ``ssoctl changes`` also lists changes of grants.
        - ssod - the status warns if the version of the database's collation has changed,
          and names the repair.
        - ssod - while the database is unreachable, the status names the runbook and
          the newest snapshot.
        - ssod.client - add ``expiring``, and ``expires`` in ``put_config`` and in
          a configuration.
        - ssod.client - add ``put_config``, and the argument ``servers`` for a list
          of servers.
        - status.yml - show the deliveries of each host, and the hosts that are behind.
      release_summary: "A service now gets its password whatever is down, and on any\
        \ host. Holdfast replaces ansible-vault, changes a password in its target,\
        \ and\nwarns before a value expires.\n\nKnow this before you upgrade from\
        \ 0.2.0:\n\n* **Each server with PostgreSQL now keeps a local copy of the\
        \ values.** A stolen disk of a standby without a TPM2 or a token gives the\
        \ values,\n  and not only the keyring. To turn this off, set ``sso_offline_max_age``\
        \ to 0.\n* **A master of 0.2.0 makes no snapshots of the new schema 0015.**\
        \ So complete the upgrade in one run. After a downgrade, one SQL statement\n\
        \  brings the snapshots back (``git show c5a46b8d:docs/operations/porting.md``).\n* **Stored\
        \ PEM certificates get their dates by themselves.** One that has expired,\
        \ or soon will, causes the event and the alert ``SsoValueExpires``.\n* ``site.yml``\
        \ no longer begins a new environment on servers that have one.\n\nTo upgrade:\n\
        \n1. Run ``ssoctl snapshot create`` on the master.\n2. Install 0.3.0 on the\
        \ control node. Run ``site.yml --check``, and then ``site.yml`` with all hosts.\
        \ It migrates the database, and restarts\n   one server at a time. Local programs\
        \ get errors during this restart, and wait during later ones.\n3. Run ``ssoctl\
        \ database repair`` on the master. It writes back the revocations that 0.2.0\
        \ has deleted.\n4. Run ``ssoctl expiring``, and replace or silence what it\
        \ lists.\n\n``docs/operations/upgrade.md`` has the details, and the way back.\n"
      security_fixes:
        - ssod - ``application rollback`` to an earlier application with the same
          name gave the values of the present one to the people of the earlier one.
          It now deletes the present application first. The administrators of each
          application see only its own history.
        - ssod - an old value that was masked needs ``reveal``, even if its field
          has been added again without a mask. ``config rollback`` and ``undelete``
          refuse to put such a value into an unmasked field.
    fragments:
      - ansible-vault.yml
      - clients.yml
      - connections.yml
      - database-versions.yml
      - kept-backups.yml
      - kept-snapshot-room.yml
      - local-copy.yml
      - lost-database.yml
      - misleading-messages.yml
      - misread-times.yml
      - one-writer.yml
      - passwords.yml
      - places.yml
      - readable-output.yml
      - role-layout.yml
      - saved-snapshots.yml
      - status-removed.yml
      - wrong-clock.yml
    modules:
      - description: List the values that expire soon.
        name: expiring_info
        namespace: ''
    objects:
      role:
        - description: Give this host ssoctl, a certificate, and the files and credentials
            of sso_deliveries.
          name: client
          namespace: null
        - description: Change a password in its target and in Holdfast.
          name: password
          namespace: null
    release_date: '2026-12-30'
  0.4.0:
    changes:
      breaking_changes:
        - change_password - stops before it changes the target if the new value does
          not fit into a delivery. Afterwards, it waits for up to two minutes, and
          fails if a host has refused the value, or its unit does not work.
        - change_password - with two accounts, it refuses if a host may read the value,
          and does not answer or is not in the inventory. That host could be locked
          out. ``sso_unchecked_hosts`` accepts it.
        - client - if ``sso_deliveries`` is not set, its earlier entries stay, with
          a warning. Write ``[]`` to remove them.
        - client - if a new or changed entry of ``sso_deliveries`` fails on the host,
          the host gets its earlier entries back. The failed one held back the other
          files of its unit.
        - clients - ``ssod.client``, ``ssoctl``, the lookups and the deliveries refuse
          a configuration that is older than one that they have got, with ``outdated``,
          until somebody has decided about the restore.
        - deliveries - a file stays old if another file of its unit with the same
          configuration fails, because the unit would get a mixture.
        - deliveries - a restart waits until no file has changed for 3 s, and the
          state is ``pending`` during the watch. ``deliver status --wait`` includes
          it.
        - deliveries - these are refused, because the program would misread them or
          not start - a password with a colon in a ``.pgpass``, lines that leave a
          block in a YAML file, and a credential that is too large for systemd.
        - deliveries - with ``restart``, an edited file is put back only once for
          each value. After that it stays ``modified`` until ``ssoctl deliver retry``.
        - site - refuses a new file in the ``RuntimeDirectory=`` of its unit, a restart
          that the unit refuses, and a new credential for a timer, a target or a path.
          This includes those of a rebuilt host.
        - ssoctl - ``--format dotenv`` refuses a value that begins with a space and
          ``#``, ``\$`` in double quotes, and ``\\`` in single quotes. It stored another
          value than systemd and Docker Compose read. Other lines that they read differently
          get a warning.
        - ssoctl - ``database repair --newer-rows restore`` ends with 1 if it has
          left a row out.
        - ssoctl - ``database repair`` without ``--newer-rows`` no longer makes programs
          go back to older values while a local copy has newer ones. Neither does
          a promotion. Add ``--newer-rows keep`` for that. The route has no default
          for ``newer_rows`` either.
        - ssod - an application that only the local copies have can be read, but not
          changed or listed, until you decide.
        - ssod - until you have decided about lost configurations, the removal of
          a running server is refused, because that destroys its local copy.
        - ssod - while a local copy has a newer row, these are refused with ``row-not-trusted``
          until ``--newer-rows restore`` or ``discard``, because they would hide it
          - a merge, a new date, ``generate``, ``if_version`` of the older row, each
          step of a pending value, ``destroy``, deleting the application without its
          data, and creating an application with that name. So are a rollback and
          an undelete until any decision, and reading a lost grant.
      bugfixes:
        - change_password - asks each host that may read the value, even without ``sso_deliveries``.
        - client - ``sso_control_dir`` may use ``inventory_dir`` although the clients
          come from a second inventory.
        - client - keeps a server that is still enrolled, even if the inventory lacks
          it.
        - cluster - a slow login no longer counts as a difference between the members'
          clocks.
        - cluster_configuration - warns if it replaces a resource that somebody has
          stopped or made unmanaged.
        - database_cluster - a restart for new settings keeps your bans, and PostgreSQL
          no longer runs in Ansible's session afterwards.
        - database_cluster - refuses a new ``sso_database_port``. Such a run had every
          member fenced.
        - database_cluster - tables in the database ``postgres``, and databases in
          a tablespace, count as data and are not replaced by a copy.
        - database_cluster - the database's address no longer stays on the old primary
          after ``crm_resource --refresh``.
        - deliveries - a configuration that the servers refuse no longer holds up
          the others of its application.
        - deliveries - a file keeps its SELinux label and its ACL.
        - deliveries - a hung command holds up only its own unit, and retries back
          off.
        - deliveries - a restart kills no running job of ``Type=oneshot``, and is
          not refused by ``StartLimitBurst=``. A reload waits for the end of a start.
        - deliveries - a unit that crashes again and again is ``unit-failed``. A unit
          that a person has stopped stays stopped, whatever its exit code was.
        - deliveries - accept an ``owner`` and a ``group`` that are numbers, even
          if the host does not know them.
        - deliveries - an expired certificate is named as the cause.
        - deliveries - files directly in ``/root`` can be written, and directories
          below ``/run`` are made at each boot.
        - deliveries - refuse two entries that reach one file through a link.
        - deliveries - the credential of an instance no longer hides that of its template.
        - deliveries - the time to read a template grows linearly with the placeholders
          on one line.
        - master_secret_backup - ``--diff`` shows why a backup is made, and changes
          of its reminder, recipients, key ids, mode and owner.
        - master_secret_backup - a task and the role ``master``, or two tasks with
          different files, no longer replace their backups in every run. A current
          and intact backup on the same host stays the recorded one, unless you set
          ``primary``.
        - modules - the examples work as they are written, and fit each other. They
          named a user, fields, servers and an epoch that did not exist, lacked ``become``,
          and rotated the master secret without a backup.
        - monitoring - ``SsoRolledBack`` also fires if the database has lost only
          configurations or rights.
        - playbooks - an enrolled server that the inventory lacks keeps its login
          to PostgreSQL, and its place in the list of keys.
        - playbooks - fail, and name the likely cause, if the inventory has no host
          for the work, or if ``--tags`` leaves no task. All playbooks but ``site.yml``
          also fail if ``--limit`` leaves no host for a necessary part of the work.
          Such runs used to end with exit code 0.
        - playbooks - name a missing or misspelt required variable before connecting
          to a host. If ``-i`` names ``hosts.yml`` alone, name its folder.
        - playbooks - no longer check your own variable because another playbook uses
          its name, such as ``sso_test`` or ``sso_config``.
        - playbooks - those that change the servers name the clients that they have
          not updated.
        - playbooks and lookups - refuse an ansible-core older than 2.19, and say
          how to get a newer one. With an older one, the lookups turned a secret that
          looks like JSON into a dictionary.
        - playbooks, master_secret_restore - after a wrong passphrase, name the files
          that were used, and the reminder of the backup.
        - promote_master - a second run removes the preference that an interrupted
          one has left, and the status reports it. It kept the cluster from replacing
          an unfit master for ten minutes.
        - promote_master - refuses before it moves anything if the cluster is in maintenance,
          a ban is left, or the member could not take over.
        - promote_master.yml - a restore during a promotion no longer brings pruned
          secrets back. ``master_secret_restore`` has the option ``keep_prunes``.
        - promote_master.yml - restore a secret that the new master lacks after a
          rollback of the database. The run ignored the backups and ``sso_restore_file``.
        - promote_master.yml - the loser of two simultaneous runs no longer overrules
          the winner, and names it. A late answer of the old master no longer leaves
          the environment without a master.
        - remove_client and remove_server - name each server that has not confirmed
          the removal. It could go on serving the host.
        - remove_server - says that the delivered files and credentials stay on the
          host.
        - remove_server - wipes a server whose state directory is a mount point, and
          does not report a failed wipe as done.
        - remove_server - wipes the server and rotates the secret even if ssh to the
          only host of the database fails.
        - restore_database - in the topology ``cluster``, the servers get the new
          address of the database even if a host of the cluster is down. They went
          on serving old values. The run fails if a server that answers does not reach
          the database.
        - restore_database - the report names a server that did not answer, and may
          have newer values.
        - restore_database - works between the removal of a member and the arrival
          of its successor. It refuses an inventory that lacks a member of the cluster,
          which it used to revoke if that member was off.
        - role server - a directory for snapshots on a stale or hanging mount no longer
          keeps ``ssod`` from starting. On a host with such directories, the unit
          no longer has ``ProtectSystem=strict``.
        - samples - the configuration for nginx misread a password with a dollar sign.
        - site - a new member of a database cluster gets a copy from the primary.
          The run no longer hangs there.
        - site - fails if a member of the cluster could not take over.
        - site - refuses to change a cluster without a quorum, or to drop a member
          that runs or may only be off. That could split the cluster.
        - site - restarts a plain server that was off while the database moved. The
          run was refused, as if the master were lost.
        - site.yml - keep the master, and a standby that follows no master, if the
          inventory lists it as a plain server. Repair a master that an earlier run
          has configured so.
        - site.yml - no longer fails with a wrong cause if one of two members is on
          standby.
        - site.yml - refuse a sealing with which systemd cannot start ``ssod``, such
          as a missing group of a token, before a running server gets it.
        - site.yml - refuse before any change a new standby while there is no master,
          a new first host in ``sso_database``, and an inventory without the master.
        - snapshots - a database that was put back and lacks only changes of values
          now counts as a loss, so the good snapshot is kept. A standby that was off
          notices this too, in a place that it shares with the earlier master.
        - snapshots - a directory no longer counts as saved while its file system
          from ``/etc/fstab`` or a mount unit is not mounted.
        - snapshots - a file system that reports no size no longer counts as full.
        - snapshots - a large store no longer leaves a change unsaved for more than
          five minutes, while a snapshot takes less than 90 s.
        - ssoctl - ``config get`` fails if all values of the configuration have vanished
          from the database.
        - ssoctl - ``mapping destroy`` names the other versions with the same password,
          as ``config destroy`` does.
        - ssoctl - ``master candidates`` no longer says that a member of a cluster
          does not take over by itself.
        - ssoctl - a long value in a ``.env`` file no longer exhausts the memory,
          and an error names at most 20 lines.
        - ssoctl - accepts an hour with a zone again, such as ``2024-03-05T10+01:00``.
        - ssoctl - names a key that ansible-vault or a passphrase has encrypted, instead
          of ``PEM lib``.
        - ssod - ``GET /v1/changes`` accepts seconds since 1970 in ``since`` again.
          It still refuses a number that looks like a date.
        - ssod - ``application rollback`` leaves pending values alone.
        - ssod - a certificate inside JSON, and a ``TRUSTED CERTIFICATE``, get their
          date when the configuration is next written.
        - ssod - a change that waited for a locked table could keep the master from
          confirming its mastership.
        - ssod - a connection that PostgreSQL refuses for its limit no longer makes
          the server close its other connections.
        - ssod - a connection to the database that goes silent during its set-up is
          closed after 8 s. It could stop the notifications until a restart.
        - ssod - a crash of a PostgreSQL with ``synchronous_commit = off`` no longer
          loses confirmed writes.
        - ssod - a master no longer exits if the database is read-only or locked at
          its start. A start that fails no longer hangs with its port open.
        - ssod - a master that cannot serve is replaced even if the database's clock
          has gone back since it became the master.
        - ssod - a master with ``may_become_master = false`` does not act, and says
          why. Servers pause if polls of the master, or connections for notifications,
          keep ending at once.
        - ssod - a promotion after a rollback no longer fails if another server reports
          a higher epoch meanwhile.
        - ssod - a prune waits until each server has re-encrypted the rows that only
          its local copy has.
        - ssod - a redemption no longer deletes all used tickets at once, which could
          lock SQLite for seconds.
        - ssod - a request no longer ends with 500 after somebody has changed the
          type of a column in PostgreSQL.
        - ssod - a server notices within 10 s that its connection for notifications
          has gone silent. It served old values from its cache for as long as that
          lasted.
        - ssod - a server that has missed a restore refuses the old database if its
          host comes back. It accepted writes there, and could become its master,
          which stopped all other servers. No standby takes over by itself in a database
          from before ``restore_database.yml``.
        - ssod - a server that has not read the rights yet answers 503, and not 403,
          to a local caller whose role may be in the database.
        - ssod - a slow first connection to the database no longer ends the check
          of its schema. The server then used a schema that it must refuse.
        - ssod - a standby that restarts no longer lets local callers wait for a dead
          master.
        - ssod - a write no longer reports success if somebody has cancelled its wait
          for a synchronous replica.
        - ssod - a write, or the deletion of an application, no longer erases newer
          values from the local copies before you have decided.
        - ssod - a write-back keeps a row's time and notes, destroys again what was
          destroyed, and brings back an application that was created again.
        - ssod - activating a password no longer erases its only second copy on a
          plain server.
        - ssod - adopting rights or a rotation right after a large import no longer
          times out, or delays the master's heartbeat.
        - ssod - after a restore, ``rollback`` no longer makes a destroyed version
          current.
        - ssod - after a write that changes nothing, the same server no longer answers
          with an older version from its cache.
        - ssod - the sealed cache of a former standby does not replace a copy that
          has a secret which the master lacks.
        - ssod - while commits of the database were slow, polls could keep a promoted
          or restarted master from acting.
        - ssod - while it waited for another server, a poll could close working connections
          to the database, and so fail a promotion.
        - ssod - without the database, removing one user no longer stops the application
          for the others.
        - status - shows the deliveries that a host has, whatever its variables are,
          and names a client whose list of servers is old.
        - status - shows the environment even if the first server cannot reach the
          database.
      major_changes:
        - deliveries - the files of one unit change together. The service then watches
          the unit for ``settle``, and brings the old files back if it fails. The
          new state is ``reverted``. ``revert`` turns this off, and ``ssoctl deliver
          retry`` tries again. ``check`` tests the files in their real places.
        - delivery - this new module lets a role keep its own files and credentials
          current, beside those of other roles and of ``sso_deliveries``.
        - exposure - this new playbook lists what a host or a person may read and
          has read, and which of those values are still current. ``remove_client.yml``
          ends with that list. ``ssoctl audit summary`` reads the log of one server.
        - lookups and deliveries - with ``sso_mock_values``, a role can be tested
          without a server.
        - ssod - ``ssod --dev`` starts a server for development, without root. ``scripts/demo
          local`` shows the main job with three of them.
      minor_changes:
        - application - ``add_users`` and ``remove_users`` leave the other users alone.
          A warning names the certificates that ``users`` removes, and a principal
          with a ``*``.
        - client - a run names each delivery that it removes, a misspelt variable,
          and the old certificate of a rebuilt host. An unchanged client takes fewer
          tasks.
        - clients - all readers prefer a server that has its database. Configurations
          have a ``rank``, and answers without the database have the header ``holdfast-provisional``.
        - cluster - a member that boots starts Pacemaker only with a quorum, and not
          at all if it was removed meanwhile.
        - deliveries - metrics for node_exporter in ``sso_client_metrics_directory``,
          three alerts, and a warning 30 days before the certificate ends.
        - deliveries - the escapes ``pgpass``, ``properties``, ``nginx``, ``indent``
          and ``base64decode``, and warnings for values that may be misread.
        - import_variables - takes dictionaries, lists, numbers, booleans, and values
          that differ between hosts.
        - issue_certificate - also writes a ``client.toml``. Its relative paths begin
          at its folder, so the folder can move.
        - lookups - take less time in each task, if Python may write bytecode into
          the collection's folder.
        - lookups - work with ansible-core 2.16 and 2.18, and keep a value that looks
          like JSON as text.
        - master_secret_backup - the option ``primary`` says that this backup must
          be the recorded one.
        - promote_master.yml - promote a plain server in the topology ``standby_promotion``.
          The run first makes it a standby.
        - rebuild_cluster - this new playbook forms a new cluster from the last member,
          if most are gone for good. It refuses while the lost members could still
          fence that member.
        - remove_server - takes a member out of a cluster that Holdfast manages, without
          fencing. ``site.yml`` adds the new one.
        - server_info - also return ``standbys`` and ``takeovers``.
        - site.yml and status.yml - with ``-e sso_strict=true``, fail whenever something
          needs attention. Without it, the exit codes stay as they are.
        - ssoctl - ``config edit`` opens the values of a configuration in an editor.
        - ssod - ``undelete`` keeps the version's ``updated_at``.
        - ssod - a plain server seals its keyring at a reload or a stop if ``may_become_master``
          has become true.
        - ssod - after a restore or a failover of the database, servers go on serving
          the newer configurations and applications from their local copies.
        - ssod - keeps a configuration that it has written in its cache, so the first
          read and the next write are faster.
        - ssod - keeps up to three more connections to PostgreSQL while it writes,
          instead of opening new ones all the time.
        - ssod - the local copy has the format 2. An upgrade converts the file, and
          keeps the rows that only it has.
        - status and ssoctl - ``status.yml``, ``ssoctl status`` and ``ssoctl check-health``
          warn if the cluster would not fail over.
      release_summary: "Any server can become the master, no program goes back to\
        \ an older value unless a person decides so, and a delivery takes no working\n\
        service down.\n\n**With 0.3.0, these people could read values that were not\
        \ theirs.** If a case applies to you, change the values:\n\n- The users of\
        \ a new application could read the values of a deleted one with the same name.\
        \ This needed a server that had been cut off from\n  the database, or ``ssoctl\
        \ database repair --newer-rows restore``.\n- A removed user could read again\
        \ after a second restore of the database. Check the users of your applications\
        \ if you have restored twice.\n- Users who were added after a field was removed\
        \ could read its values, if a repair had written them back.\n- If you have\
        \ followed the guide for ansible-vault, staging can read the values of production.\
        \ Give each its own application.\n- Root on a host could read the passphrase\
        \ and the backup of an interrupted run, in ``/run`` or ``/dev/shm``, until\
        \ the next run or boot.\n- A removed server that was once a client could still\
        \ read with that key. Run ``remove_client.yml`` for it.\n- A revoked certificate\
        \ could read if its request reached a server just as that server first read\
        \ the database.\n- After a restore of the database, a server that had been\
        \ off served removed users, and gave the keyring to a removed standby.\n-\
        \ A grant that had timed out could take effect just after its withdrawal.\n\
        - A former standby kept a sealed copy of the keyring. The upgrade destroys\
        \ it. Rotate the master secret if such a disk has left your control.\n\nKnow\
        \ this too before you upgrade:\n\n- **A delivery now goes back to its old\
        \ files if its unit fails.** For a unit that ends or restarts by design, set\
        \ ``revert: false``.\n- **A playbook fails if it has no host for its work.**\
        \ Such runs ended with 0.\n- After a restore of the database, programs keep\
        \ the newer values until you run ``ssoctl database repair --newer-rows``.\n\
        \nTo upgrade:\n\n1. Run ``ssoctl snapshot create`` on the master.\n2. Install\
        \ 0.4.0 on the control node. Run ``site.yml --check``, and then ``site.yml``\
        \ with all servers and clients.\n\n``git show c5a46b8d:docs/operations/porting.md`` has the\
        \ details, and the way back.\n"
      security_fixes:
        - docs - the guide for ansible-vault put staging and production into one application.
          Each of its users can read all its configurations.
        - playbooks - a host removes the passphrase, identity, shares and backup of
          an interrupted run after three minutes. It removes the credentials of rclone
          and the files of ``import_original.yml`` after about ten. They stayed in
          ``/run`` and ``/dev/shm`` until the next run or boot.
        - remove_server - also revokes and wipes the key that the server had as a
          client. That key kept its rights.
        - ssod - a change that has timed out after 10 s is no longer repeated on another
          connection. It could overwrite a later change, or give a withdrawn right
          back.
        - ssod - a revoked certificate kept its rights in an application for a request
          that arrived before a starting server had read the rights.
        - ssod - a second restore could bring back a removed user, and a second repair
          could make a destroyed password current.
        - ssod - a server could give the values of a deleted application to the users
          of a new one with its name, after it had been cut off from the database,
          or after ``database repair --newer-rows restore``. If you have used a name
          again for another team, change the earlier values.
        - ssod - a server that had missed a withdrawal still granted the right if
          it started with a restored database. A standby also gave the keyring to
          a removed one. Servers now ask the others first, even if that database lacks
          their enrolment.
        - ssod - a standby that has become a plain server destroys its sealed copy
          of the keyring.
        - ssod - a standby whose local copy has ended no longer lends the keyring.
        - ssod - a web site could start or release a snapshot through a browser that
          has an administrator's certificate.
        - ssod - a write-back gave the values of a removed field to users who were
          added later.
    fragments:
      - cluster-members.yml
      - deliveries.yml
      - examples.yml
      - fleet.yml
      - guard.yml
      - laptop.yml
      - locked-table.yml
      - promote-any-server.yml
      - release.yml
      - restores.yml
      - several-backups.yml
      - small-repairs.yml
      - strict.yml
      - writes.yml
    modules:
      - description: 'Private: check that a backup has every master secret that a
          server needs.'
        name: _backup_check
        namespace: ''
      - description: 'Private: report what a host knows of its Pacemaker cluster.'
        name: _cluster_info
        namespace: ''
      - description: 'Private: install the deliveries of a host.'
        name: _deliveries
        namespace: ''
      - description: 'Private: list what a principal may read, and has read.'
        name: _exposure
        namespace: ''
      - description: 'Private: refuse a run that lacks hosts or variables.'
        name: _guard
        namespace: ''
      - description: 'Private: write deliveries with test values.'
        name: _mock_deliveries
        namespace: ''
      - description: Keep a file or a systemd credential current with values from
          Holdfast.
        name: delivery
        namespace: ''
    release_date: '2027-01-03'
  0.5.0:
    changes:
      breaking_changes:
        - client role - a client gets only the packages that ``ssoctl`` needs there.
          ``ssod`` and the commands that open a database or a snapshot no longer run
          on it. If it becomes a server, it gets the rest.
        - deliveries - refuse ``&&``, ``||``, ``|`` and ``;`` between commands in
          ``check`` and ``validate``. Only the first command ran, so a wrong value
          could pass. Write ``sh -c '...'``.
        - ssoctl config edit - refuses a new value such as ``"CORP\tom"``, in which
          YAML would read the backslash and the letter as another character. Write
          ``'CORP\tom'``. For several lines, write ``|`` after the colon.
        - ssod - only ``ssoctl database repair --newer-rows keep`` and ``discard``
          make a client go back to an older value. After ``restore``, a plain repair
          or a promotion, a client with a newer value keeps it, and says ``outdated``.
          Store that value again, or decide.
      bugfixes:
        - The built collection passes ``ansible-test sanity``.
        - add_server.yml, site.yml - refuse a new server whose name the master cannot
          resolve, before it is enrolled.
        - application_config - ``state=absent`` deletes a configuration that a restored
          database lacks. It reported ``ok``, and the value was still served.
        - application_config - with ansible-core 2.22, the values of fields that are
          not masked stay visible in the output.
        - cluster and cluster_master roles - also check ``fencing-enabled``, which
          replaces ``stonith-enabled`` from Pacemaker 3.0.2 on.
        - cluster and database_cluster roles - refuse a new address that the members
          cannot use, such as an ssh alias in ``ansible_host``, before any change.
          The refusal names the variable to set.
        - cluster role - form a cluster whose members are listed by name, if ``/etc/hosts``
          maps each host's own name to 127.0.1.1.
        - cluster, cluster_master and database_cluster roles - refuse ``serial`` and
          the strategy ``free`` in the first task.
        - cluster, cluster_master, database and database_cluster roles - work if root's
          ``PATH`` lacks ``/usr/sbin``.
        - database and database_cluster roles - work with a sudo that allows only
          root or needs a terminal, with ``ansible_become=false``, and without the
          package ``acl``. The roles no longer install ``sudo``, or use the collection
          ``community.postgresql``.
        - database, database_cluster - a task fails if somebody cancels its wait for
          a synchronous standby. It reported success.
        - database_cluster role - put ``sso_database_member_address`` into the certificate
          of PostgreSQL. If it differed from ``ansible_host``, no member could get
          a copy.
        - deliveries - ``check`` refuses a value at most five times while the old
          files pass, because a failed login can lock an account.
        - deliveries - a right password no longer stays reverted if its target gets
          it a little later. A unit gets a second try 60 s plus its ``spread`` after
          a revert, and both sets of files in turn while it is broken.
        - deliveries - accept an escaped unit name, such as ``mnt-team\x2dshare.mount``.
        - deliveries - one crash that systemd heals causes no revert. Nor does a unit
          go back to files that ``check`` refuses while the newest pass.
        - deliveries - read a template with many blank lines in linear time.
        - deliveries - refuse a new file in the ``RuntimeDirectory=`` of a unit with
          ``RuntimeDirectoryPreserve=restart``, and warn of an existing one.
        - deliveries - the service no longer starts a unit that a person has disabled
          or masked. It starts one that had failed before only once for each value.
        - deliveries - the time and the writes of a change no longer grow with the
          square of the number of files.
        - deliveries - warn before a file replaces a symbolic link, and refuse a new
          ``dest`` that is a directory.
        - deliveries - warn if YAML may misread a value inside ``{...}`` or ``[...]``,
          such as ``ab,admin`` or ``012345``.
        - deliveries - warn if a quote or another symbol ends a value with ``|raw``
          early, in an env file, a shell script, YAML or nginx.
        - deliveries - ``|json`` escapes U+FFFE and U+FFFF, which YAML refuses.
        - deliveries - warn if a value with ``|shell``, ``|json`` or ``|raw`` may
          be misread or run as a command in an env file or a shell script.
        - delivery, change_password.yml - fail if a unit worked before, and does not
          work now. A unit whose program has ended with 0 is no longer ``current``.
          After a new credential has failed, the task starts the unit again without
          it.
        - exposure.yml - do not call a stolen secret ``changed since`` after a switch
          to another account, such as a new ``access_key``, or another user in a connection
          string.
        - exposure.yml - the time grows linearly with the number of versions.
        - import_variables.yml - the time to look for unused values no longer grows
          with the square of the hosts.
        - issue_certificate.yml - an ssh alias in ``ansible_host`` no longer replaces
          the addresses in ``client.toml``.
        - lookups - refuse ``sso_mock_values`` if a task with ``delegate_to`` runs
          on a real client or server, or is delegated from one.
        - modules - do not report ``ok`` while the database's synchronous standby
          lacks a change whose wait was cancelled on this server.
        - monitoring - test a new address of a server or of an event listener before
          it replaces one that works.
        - pki - a certificate keeps a name while the name leads to its host, or a
          server uses it.
        - playbooks - a server that needs more than 15 s to answer no longer counts
          as dead. The run warns, with the measured time.
        - playbooks - a slow ssh login or a slow sudo no longer makes a host count
          as dead. A login gets your timeout, and at least 30 s. Many plays allowed
          only 3 s, and ignored ``--timeout``, ``ansible.cfg`` and the inventory.
        - playbooks - do nothing under the ``--tags`` of other plays, and work after
          each other in one run.
        - playbooks - no longer advise a promotion while other servers are attached
          to the master. ``status.yml`` then only says which servers are fit to become
          the master.
        - playbooks - say why a module has not started in a container of podman, instead
          of failing with an error about ``pipelining``.
        - playbooks - show their report at the end, also with ``display_ok_hosts =
          false``.
        - promote_master.yml - the report says if the database has lost values. The
          role names the candidates if ``sso_new_master`` is misspelled.
        - remove_client.yml, remove_server.yml, add_server.yml - fail after their
          last step if a unit has not worked with its newest files within two minutes.
          They only warned.
        - roles - a refusal no longer says that nothing was changed if an earlier
          task may have changed something.
        - roles - queries to a frozen PostgreSQL, the reading of an audit log and
          ``sso_event_notify`` no longer wait without a limit.
        - roles - refuse ``serial`` and the strategy ``free`` in their first task
          where they cannot work, in place of an error about an internal variable.
        - roles - work if ``-e`` sets ``ansible_python_interpreter``, ``ansible_become``
          or ``ansible_connection``.
        - roles - work without ``/usr/sbin`` in root's ``PATH``, with any ``pip.conf``
          on the host, and with a user ``ssod`` or directories that exist already.
          ``/etc/ssod`` and ``/opt/ssod`` get the owner root and the mode 0755.
        - samples - the scenario of the role ``invoices`` fails if it has no host,
          instead of passing.
        - server - a new ``ssod.toml`` is tried before it replaces the present one.
          If ``ssod`` does not start, the task shows what it has logged.
        - site.yml - an ssh alias in ``ansible_host`` no longer replaces the addresses
          of a running environment, after which no server encrypted. A run now tests
          a new address from each host that needs it, and otherwise refuses before
          any change.
        - site.yml - go on to the clients and the report if the host of Prometheus
          fails.
        - site.yml - refuse a ``sso_port``, ``sso_listen`` or ``sso_database_listen``
          with which a service would no longer be reached at its address. The run
          fails if its restarts leave a server detached.
        - ssoctl - ``database repair`` names each mapping that a server knows to be
          outdated. It enabled a disabled one without a word.
        - ssoctl - ``database repair`` says how to keep an application that the restore
          has brought back.
        - ssoctl config edit - names the line in which the space after a colon is
          missing.
        - ssoctl secret restore - no longer calls the key of an older backup the current
          one.
        - ssod - a batch of a rotation may take longer than 20 s while the database
          keeps answering.
        - ssod - a master with slow commits no longer says that no other server reaches
          it.
        - ssod - a slow read, or a request that has waited for a thread, no longer
          closes all connections to the database.
        - ssod - a snapshot waits 40 s for a silent database, and begins again. It
          waited three hours. A migration no longer waits without a limit.
        - ssod - a version that a repair writes back keeps its time and its author.
          The history calls a version ``lost`` or ``moved``, not ``expired``.
        - ssod - after a repair, ``application rollback`` to an earlier time no longer
          goes back to the state of the dump. It skips and names an entry whose version
          of that time was lost.
        - ssod - notice a restore into the running database, which closes no connection.
          The status said that all was well until somebody read a lost value.
        - ssod - reach a database whose logins take 2 s or more. The server never
          connected, refused to encrypt, and kept opening connections. A login now
          gets 30 s, or the ``connect_timeout`` of the URL, which was ignored. Each
          host gets one login at a time.
        - ssod - the master's confirmation no longer waits behind writes. Encryption
          paused when commits took 1.4 s. They may now take 2 s.
        - ssod.client - if no other server answers, give a server that is slow to
          connect the rest of ``timeout``.
      minor_changes:
        - change_passphrase.yml - new playbook that replaces the passphrase of backups
          and snapshots, and keeps the old one.
        - config lookup - without terms, it only loads its code and its key. A first
          task that does so makes all later lookups quicker (docs/guide/lookups.md).
        - deliveries - ``ssoctl deliver status --json`` has the fields ``verdict``
          and ``units_down``.
        - deliveries - add the escape ``|env`` for the env files of Docker Compose
          and python-dotenv. A shell and systemd read it too.
        - docs - add pages on the concepts, on installing a standby and a database
          cluster, on containers, and on getting one application back.
        - import_variables.yml - also write the lines that replace the variables to
          ``sso_lines_file``, because ansible-core 2.22 can hide parts of printed
          lines.
        - master - make new shares if the holders return to an earlier set. The role
          used the old shares again.
        - master_secret_info, ssoctl secret rotation - say whether a removed server
          may have the newest secret (``predates_removal``).
        - molecule - the scenario ``containers`` provisions an environment in podman's
          containers, kills the master, and promotes the standby.
        - pki - ``sso_certificate_refused_keys=all`` gives every host a new private
          key.
        - playbooks - end by naming the files that they have changed in the control
          node's folder. ``status.yml`` says if the folder is old.
        - playbooks - warn if ``sso_backup_new_passphrase`` has no effect.
        - promote_master.yml - takes half the time, prints half the lines, and waits
          only once for a lost master. So does ``status.yml``.
        - promote_master.yml, rotate_secret.yml - the table of steps has no column
          of seconds any more. A promotion still reports its whole duration.
        - scripts/docs - build the manual as a site with search, in ``reports/site``.
          ``scripts/test ci`` builds it too, and fails on a broken link.
        - scripts/test - take about two minutes, and need only Python and git. The
          other tests are in ``scripts/test medium``, which replaces ``processes``.
        - server role - the control node builds ``ssod`` with flit_core, in a fraction
          of the time that setuptools took.
        - site.yml - on a new server in a container, name a private ``/run`` or a
          connection that cannot copy into memory, before any change.
        - ssoctl - after a restore, the status of every server says ``DATABASE HAS
          LOST``, and names the same runbook.
        - ssoctl - the report of ``database repair`` has three lists - what comes
          back, what was written since, and what you must repeat by hand.
        - ssoctl status, status.yml - show an unfinished rotation, and the command
          that completes it.
        - ssod - no longer reads its own writes back from the database.
        - 'ssod - say when the database is slow: in the status (``slow_database``),
          as a warning of ``ssoctl check-health``, and in the metric ``ssod_database_response_seconds``.'
        - ssod - the Python package has a README, its licence and classifiers.
        - ssod - use cryptography 51.
        - ssod - warn in the status and in ``ssoctl check-health`` while the key for
          snapshots is from an earlier backup (``snapshot_key_problem``).
      release_summary: "Holdfast now works in a team: with your own Ansible, a second\
        \ laptop, and a slow network. The manual is rewritten, and has installation\
        \ pages.\n\n**With 0.4.0, these people could read values that were not theirs.**\
        \ If a case applies to you, take its step, and change the values:\n\n- Somebody\
        \ with an old passphrase, old shares or an old CA, if a colleague ran a playbook\
        \ from an old copy of the control node's folder.\n  Check with ``drill.yml``\
        \ that the passphrase in your safe opens the newest snapshot.\n- Somebody\
        \ with a retired passphrase or recipient could open the first snapshot after\
        \ a rotation. Rotate the master secret again.\n- Root on a removed server,\
        \ if a rotation was unfinished at the removal, or if ``sso_rotate_max_age``\
        \ was set. Rotate again, and prune.\n- A removed server, if somebody ran ``site.yml``\
        \ from an inventory that still had it. Check ``ssoctl servers list``.\n- A\
        \ client that was off during its removal, if a colleague had issued its certificate.\
        \ Run ``remove_client.yml`` again, with that colleague's folder.\n- An old\
        \ server after ``recover.yml``, if you kept the CA and gave a new server its\
        \ name. Replace the CA.\n- After a restore of the database, the users of a\
        \ new field could read the value of a removed field with the same name.\n\
        - Readers of Ansible's output saw the passwords of fence devices, and the\
        \ values in our examples, if you set ``display_args_to_stdout``.\n- Root on\
        \ the master could find the passphrase on its disk, if you set ``-e ansible_remote_tmp``.\
        \ Run ``change_passphrase.yml``.\n\n**These things worked with 0.4.0, and\
        \ are now refused or fail:**\n\n- A control node's folder or an inventory\
        \ that is older than the environment. Get the newer one.\n- A retired passphrase\
        \ or recipient. To use it again, set ``sso_backup_reuse_retired``.\n- A removed\
        \ server in ``site.yml``. Use ``add_server.yml``, or ``sso_returning_server``.\n\
        - A new address, port or listener at which a server or PostgreSQL would not\
        \ be reached, and a new server whose name the master cannot resolve.\n- ``serial``\
        \ and the strategy ``free``, in the roles that cannot work with them.\n- A\
        \ delivery, a change of a password, or a removal, if a unit worked before\
        \ and does not work afterwards. Give a program that ends by design\n  ``Type=oneshot``.\n\
        - Several commands in a delivery's ``check`` or ``validate``, as in ``a &&\
        \ b``. Only the first one ran. Write ``sh -c 'a && b'``.\n- A new delivered\
        \ file in a ``RuntimeDirectory=`` with ``RuntimeDirectoryPreserve=restart``.\n\
        - A new password in ``change_password.yml`` that a delivery would now warn\
        \ of, such as one with a quote for ``|raw`` in an env file.\n- A task whose\
        \ wait for a synchronous standby of PostgreSQL was cancelled.\n- ``sso_mock_values``\
        \ in a task that is delegated to a real client or server, or from one.\n-\
        \ A new value such as ``\"CORP\\tom\"`` in ``ssoctl config edit``. Write it\
        \ in single quotes.\n- ``ssod``, and the commands of ``ssoctl`` that open\
        \ a database or a snapshot, on a client. Run them on a server.\n- After a\
        \ restore, a client refuses an older value until you store the newer one again,\
        \ or run ``ssoctl database repair --newer-rows keep``.\n\nTo upgrade:\n\n\
        1. Run ``ssoctl snapshot create`` on the master.\n2. Install 0.5.0 on **every**\
        \ control node, because 0.4.0 does not notice an old folder. Run ``site.yml\
        \ --check``, and then ``site.yml`` with all\n   servers and clients.\n\nThe\
        \ schema of the database is that of 0.4.0. ``git show c5a46b8d:docs/operations/porting.md``\
        \ has the details.\n"
      security_fixes:
        - The examples and samples that store a secret have ``no_log``, because ``display_args_to_stdout``
          can print the arguments of a task.
        - With ansible-core 2.22, masked values, credentials, passphrases and the
          passwords of ``change_password.yml`` are hidden in all later output of a
          run, as vaulted values are. Values of fewer than four characters are not.
        - cluster role - ``display_args_to_stdout`` no longer prints the passwords
          of the fence devices. If you have used this setting, change them.
        - master, recovery - with ``-e ansible_remote_tmp``, the passphrase of the
          backup passed through a disk of the host.
        - playbooks - refuse a folder that is older than the environment. A run from
          such a folder brought back an old passphrase, old shares, an old CA or an
          old list of revoked certificates. Restores, recoveries and removals skip
          those steps instead. If several people run the playbooks, check with ``drill.yml``
          that the passphrase in your safe opens the newest snapshot.
        - playbooks - refuse a passphrase or a recipient that was retired, unless
          ``sso_backup_reuse_retired`` names it.
        - recover.yml - PostgreSQL refuses the certificates of the old servers. If
          you kept the CA and reused a server's name, the old server could log in
          to the new database, and read current values. After such a recovery with
          an earlier release, replace the CA.
        - remove_client.yml - also revoke a key that a colleague has given to the
          client, if the client is off and the folder lacks its certificate.
        - remove_server.yml - ``sso_rotate=yes`` always ends with a secret that was
          generated after the removal. It kept the secret if ``sso_rotate_max_age``
          was set, or if an earlier rotation had values left to re-encrypt.
        - rotate_secret.yml - replace an old key for snapshots before the next secret
          exists. A retired passphrase or recipient could open the first snapshot
          with the new secret.
        - site.yml, restore_database.yml, rebuild_cluster.yml - do not set up a server
          that was removed after this checkout of the inventory. To add it on purpose,
          use ``add_server.yml``, or name it in ``sso_returning_server``.
        - ssod - after a restore of the database, the value of a removed field no
          longer returns to a later field with the same name. A user who had come
          after the removal could read the old password.
        - ssod - never switch to a next secret that a removed server may have. After
          a removal, a rotation generates another secret. If you have removed a server
          while a rotation was unfinished, rotate the master secret again, and prune
          the old ones.
    fragments:
      - after-a-restore.yml
      - cluster-addresses.yml
      - cluster-fencing.yml
      - containers.yml
      - database-needs-only-root.yml
      - deliveries-converge.yml
      - delivery-templates.yml
      - exposure-accounts.yml
      - hidden-values.yml
      - old-folder.yml
      - quicker-promotion.yml
      - recovery-revokes.yml
      - release-summary.yml
      - rotation-after-removal.yml
      - site.yml
      - slow-database.yml
      - slow-hosts.yml
      - tarball-sanity.yml
      - team-ansible.yml
      - unnoticed-mistakes.yml
    release_date: '2027-01-06'
