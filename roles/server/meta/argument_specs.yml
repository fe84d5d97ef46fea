---
argument_specs:
  main:
    short_description: Run an SSO server
    description:
      - Installs ssod from packages that the control node has built, with a certificate, a sealing key and a configuration. Then starts and
        enrols it.
      - Also uses the variables of the role C(pki).
    author: Holdfast maintainers
    options: &main
      sso_operator:
        description:
          - Unix user who sends the requests of playbooks to C(ssod). The role makes it a member of C(sso-admins), the SSO administrators. If the user
            does not exist, the role creates it as a locked system user.
          - root has no special rights. It is an SSO administrator only if you name it here.
        type: str
        default: root
      sso_returning_server:
        description: A removed and wiped server that C(site.yml) or a restore may set up again. C(add_server.yml) does not need this.
        type: str
      sso_topology:
        description:
          - How another server becomes the master.
          - With C(standby_promotion), you run the playbook C(promote_master.yml), or a standby takes over by itself (O(sso_promotion)).
          - With C(cluster), a Pacemaker cluster of the hosts in group C(sso_cluster) chooses the master, and manages nothing else.
          - With C(database_cluster), the Pacemaker cluster that runs PostgreSQL also chooses the master. Its members are the database
            hosts.
        type: str
        choices: [standby_promotion, cluster, database_cluster]
        default: standby_promotion
      sso_promotion:
        description:
          - Who replaces a lost master. With C(manual), a person runs C(promote_master.yml).
          - With C(automatic), a standby takes over by itself. Standbys do so in the order of the inventory, but those in group
            C(sso_master) come first.
          - In a cluster, Pacemaker replaces the master. Leave this at C(manual) there.
        type: str
        choices: [manual, automatic]
        default: manual
      sso_takeover_after:
        description: How many seconds the master may be silent before a standby takes over, at least 6.
        type: int
        default: 10
      sso_adopt_rights:
        description:
          - Whether to sign the rows of the SSO database that have no valid signature.
          - Give it with C(-e) for one run, after you have read the list of these rows. In an inventory, it would adopt every forged row.
        type: bool
        default: false
      sso_install_from:
        description:
          - With C(wheelhouse), the control node copies all packages to the hosts, so the hosts need no package index.
          - With C(index), it copies only ssod. The host gets the locked versions of all other packages from O(sso_index_url).
        type: str
        choices: [wheelhouse, index]
        default: wheelhouse
      sso_index_url:
        description: Package index, if O(sso_install_from) is C(index). By default the one in the host's configuration of pip.
        type: str
      sso_wheelhouse:
        description: Directory on the control node for the packages that it has built.
        type: path
        default: ~/.cache/holdfast/wheelhouse
      sso_wheelhouse_archive:
        description:
          - An archive with all Python packages, for a control node without a package index. The role then does not run pip there.
          - docs/operations/control-node.md has the command that makes it.
        type: path
        default: ""
      sso_wheelhouse_python:
        description: A Python interpreter on the control node that has pip. By default the one that runs Ansible.
        type: path
      sso_distribution:
        description:
          - Treats the host as this distribution, such as C(rhel 9) or C(debian 13). By default, the one in C(/etc/os-release) counts.
          - With it, you can try a newer release or a rebuild that Holdfast would refuse on a new host. Nobody has tested that.
        type: str
        default: ""
      sso_check_ports:
        description: Whether to test the ports between the hosts. A closed port refuses a new host, and gives a warning for hosts that are set up.
        type: bool
        default: true
      sso_firewalld_zone:
        description:
          - The zone of firewalld in which the roles open their ports, such as C(public). A host without a running firewalld is left alone.
          - If empty, the roles do not change a firewall.
        type: str
        default: ""
      sso_manage_selinux:
        description:
          - Whether to install the SELinux module that lets units load credentials from C(ssod). A host without SELinux is left alone.
          - If it is not set, the role installs nothing, and warns where SELinux is enforcing.
        type: bool
      sso_port:
        description: Port for mutual TLS.
        type: int
        default: 7443
      sso_address:
        description: Address at which other servers reach this one, as C(HOST:PORT). By default C(ansible_host) and O(sso_port).
        type: str
      sso_listen:
        description:
          - Address on which the server listens for mutual TLS. By default every address of the host, with O(sso_port). If O(sso_address) is
            an IPv4 address, the default is every IPv4 address.
        type: str
      sso_may_become_master:
        description:
          - Whether this server may become master. By default true in the groups C(sso_master), C(sso_standbys) and C(sso_cluster), and for
            a single server.
          - If you set it to false, C(promote_master.yml) refuses the server. The present master stays one in any case.
        type: bool
      sso_database_engine:
        description:
          - Kind of the SSO database. By default C(postgresql) if group C(sso_database) has a host, else C(sqlite). C(external) is a
            database that somebody else manages.
        type: str
        choices: [sqlite, postgresql, external]
      sso_database_host:
        description:
          - Name or address of the database. By default O(sso_database_address) without the prefix or, if that is not set, the
            C(ansible_host) of the first host in group C(sso_database).
        type: str
      sso_database_address:
        description: The floating address of a database cluster, as C(ADDRESS/PREFIX). It follows the primary.
        type: str
      sso_database_port:
        description: Port of PostgreSQL.
        type: int
        default: 5432
      sso_database_url:
        description: URL of the database for engine C(external), without a password.
        type: str
      sso_database_password_file:
        description: File on the managed host with the password of an external database. Group C(ssod) must be able to read it.
        type: path
      sso_sealing_provider:
        description:
          - What encrypts the keyring (the master secrets) on the disk. A change takes effect in the next run, server by server.
          - C(systemd-creds) uses the host's key, and its TPM2 if there is one. C(pkcs11) uses a key on a token. C(file) is for containers
            and tests.
        type: str
        choices: [systemd-creds, pkcs11, file]
        default: systemd-creds
      sso_sealing_with_key:
        description: The key with which systemd-creds encrypts the sealing key and the PIN of a token. With C(auto), systemd chooses.
        type: str
        choices: [auto, host, tpm2, host+tpm2]
        default: auto
      sso_sealing_token_module:
        description: The PKCS#11 library of the token on the managed host, if O(sso_sealing_provider) is C(pkcs11).
        type: path
      sso_sealing_token_label:
        description: The label of the token, if O(sso_sealing_provider) is C(pkcs11).
        type: str
      sso_sealing_token_key:
        description: The label of the AES key on the token. If there is no such key, ssod makes one that cannot leave the token.
        type: str
        default: "holdfast {{ inventory_hostname }}"
      sso_sealing_pin_file:
        description:
          - File on the managed host with the token's PIN in one line. Only root may be able to read it.
          - systemd-creds encrypts the PIN for the host, directly from the file. You can delete the file afterwards.
        type: path
      sso_sealing_token_groups:
        description: Unix groups that ssod needs to reach the token, such as C(softhsm).
        type: list
        elements: str
        default: []
      sso_sealing_token_paths:
        description: Directories that the token's library writes to.
        type: list
        elements: path
        default: []
      sso_sealed_cache_max_age:
        description:
          - Lets a server that cannot become the master keep the encrypted keyring on its disk. If the server restarts while the master is
            lost, it can decrypt for this time after the master's last answer, such as C(8h). With V(0), it keeps no keyring on its disk.
        type: str
        default: "0"
      sso_offline_max_age:
        description:
          - How long a server with PostgreSQL serves from its local copy after its last contact with the database, such as C(12h). With V(0),
            its copy has no values, and standbys lend no keyring to plain servers.
        type: str
        default: 30d
      sso_refresh_interval:
        description: Seconds between two refreshes of the keyring from the master.
        type: int
        default: 60
      sso_encrypt_while_detached:
        description: Whether a server encrypts while the master is lost, even if no automatic takeover is due.
        type: str
        choices: [refuse, allow]
        default: refuse
      sso_administrators:
        description: SSO administrators, as C(group:UNIX-GROUP), C(user:UNIX-USER) or C(certificate:NAME).
        type: list
        elements: str
        default: ["group:sso-admins"]
      sso_affiliate_administrators:
        description: SSO affiliate administrators, in the form of O(sso_administrators). They manage applications.
        type: list
        elements: str
        default: []
      sso_auditors:
        description:
          - SSO auditors, in the form of O(sso_administrators). They have read access to settings and audit data, but never see a value.
        type: list
        elements: str
        default: []
      sso_audit_journal:
        description:
          - Which lines of the audit log are also written to systemd's journal. C(changes) includes what administrators do, refused
            requests, and who has read a configuration or credentials.
        type: str
        choices: [changes, everything, nothing]
        default: changes
      sso_audit_keep_days:
        description: Days for which rotated audit logs are kept.
        type: int
        default: 365
      sso_event_webhook:
        description:
          - URL that the servers notify of events, in the format of Alertmanager's webhook.
          - The messages contain no secret. Use C(http) only within a network that you trust. The URL itself is not kept secret.
        type: str
      sso_event_webhook_ca:
        description: File on the managed host with the CAs that verify the certificate of O(sso_event_webhook). By default the system's CAs.
        type: path
      sso_event_program:
        description:
          - Program on the managed host that ssod starts for each event. It runs as the user of ssod, and gets the same JSON as
            O(sso_event_webhook), on standard input.
          - The program and every directory above it must belong to root or to that user, and nobody else may be able to write them.
        type: path
      sso_alert_runbooks:
        description: URL at which your people read the pages of docs/runbooks. Every event links to one of them.
        type: str
        default: https://example.com/runbooks
      sso_alert_master_lost_seconds:
        description: Seconds without a master after which there is an alert, at least 6. A restart of ssod takes about five seconds.
        type: int
        default: 15
      sso_alert_certificate_days:
        description: Alert when a certificate has less than this many days left.
        type: int
        default: 21
      sso_alert_secret_days:
        description: Alert when the master secret is older than this many days.
        type: int
        default: 365
      sso_alert_snapshot_seconds:
        description: Alert when a change is not in a snapshot at every place after this many seconds.
        type: int
        default: 900
      sso_snapshots:
        description: Whether the master makes snapshots of the data and the keyring by itself. The master and the standbys keep copies.
        type: bool
        default: true
      sso_snapshot_places:
        description:
          - More places for snapshots. A place is an absolute directory on whichever server is the master, or C(REMOTE:PATH) with a remote of
            O(sso_snapshot_rclone_config).
          - An entry can also be a dictionary with C(path), and with C(keep_last) and C(keep_daily) for this place. Give it C(delete) with
            the value V(false) if the place forbids deleting.
        type: list
        elements: raw
        default: []
      sso_snapshot_rclone_config:
        description:
          - File on the control node with the configuration of rclone, which has the credentials of the places. You can encrypt it with
            Ansible Vault. By default C(rclone.conf) in C(sso_control_dir).
          - Keys, known hosts and a private CA for the remotes are in the directory C(rclone.d) beside it.
        type: path
      sso_snapshot_interval:
        description: After a snapshot, the master waits at least this many seconds before it saves the next changes.
        type: int
        default: 120
      sso_snapshot_keep_last:
        description: How many of the newest snapshots each place keeps.
        type: int
        default: 10
      sso_snapshot_keep_daily:
        description: Each place also keeps the last snapshot of each of this many days.
        type: int
        default: 7
      sso_page_listen:
        description:
          - Loopback address for the status page over plain HTTP, such as C(127.0.0.1:7480). People on the host can open it, and others
            through C(ssh -L).
          - If empty, the page is available only over mutual TLS.
        type: str
        default: ""
      sso_local_api_listen:
        description:
          - Loopback address at which programs on the host can use a part of the OpenBao API over plain HTTP, such as C(127.0.0.1:8200).
          - If empty, they can use it only at the unix socket, and over mutual TLS.
        type: str
        default: ""
  environment:
    short_description: Refuse an inventory that contradicts itself, the hosts or the SSO database
    description: Changes nothing. C(site.yml) makes the same checks on all hosts before it changes anything.
    options: *main
  certificates:
    short_description: Renew this server's certificate
    description: C(ssod) loads the new certificate without a restart. C(renew_certificates.yml) runs this entry point on all servers.
    options: *main
  export:
    short_description: Export the store (what applications keep in the SSO database) to the control node, with encrypted values
    description: Writes O(sso_store_file). C(export_store.yml) runs this entry point on one server.
    options: &store
      sso_environment:
        description: Name of this environment.
        type: str
        default: default
      sso_operator:
        description: Unix user who sends the requests of playbooks to C(ssod).
        type: str
        default: root
      sso_store_file:
        description: File on the control node for the exported store. By default C(store.yml) in C(sso_control_dir).
        type: path
  import:
    short_description: Import an exported store into this environment
    description: Imports O(sso_store_file). C(import_store.yml) runs this entry point on one server.
    options:
      <<: *store
      sso_store_with_rights:
        description: Whether an import also gives the rights in the file, even those that were taken away since the export.
        type: bool
        default: false
  import_variables:
    short_description: Store variables of the inventory in a configuration
    description: C(import_variables.yml) runs this entry point on one server.
    options:
      sso_operator:
        description: Unix user who sends the requests of playbooks to C(ssod).
        type: str
        default: root
      sso_application:
        description: Application that gets the values. A new one gets the certificate of the lookups as its user.
        type: str
        required: true
      sso_config:
        description: Configuration that gets the values.
        type: str
        default: main
      sso_prefix:
        description: Import the variables whose names begin with this. The rest of the name is the field.
        type: str
        default: ""
      sso_variables:
        description: Import the variables with these names.
        type: list
        elements: str
        default: []
      sso_source_hosts:
        description: Pattern of the hosts whose variables are read. Nothing connects to them.
        type: str
        default: all
      sso_overwrite:
        description: Whether to replace stored values that are different.
        type: bool
        default: false
      sso_lines_file:
        description: >-
          File on the control node that gets the lines which replace the variables. By default C(imported-variables.txt) in C(sso_control_dir).
        type: path
  import_original:
    short_description: Import files of Enterprise Single Sign-On into this environment
    description: Imports O(sso_original_files). C(import_original.yml) runs this entry point on one server.
    options:
      sso_environment:
        description: Name of this environment.
        type: str
        default: default
      sso_operator:
        description: Unix user who sends the requests of playbooks to C(ssod).
        type: str
        default: root
      sso_original_files:
        description: Files of Enterprise Single Sign-On on the control node.
        type: list
        elements: path
        default: []
      sso_original_accounts:
        description:
          - File on the control node that maps each Windows account to a Linux user or group. The playbook adds missing accounts to the
            file. By default C(accounts.yml) in C(sso_control_dir).
        type: path
      sso_original_passphrase_file:
        description: File on the control node with the password of encrypted exports.
        type: path
        default: ""
      sso_original_identity_file:
        description: File on the control node with the key that opens the export of a running server.
        type: path
        default: ""
      sso_original_options:
        description:
          - "More options of the module M(holdfast.sso.original_import), such as C({replace: true, without: [MainframeLogon]})."
        type: dict
        default: {}
        options:
          replace:
            description: Whether to replace existing entries that are different.
            type: bool
          accept_placeholders:
            description: Whether to store values with placeholders, such as C(${Password}), as they are.
            type: bool
          name:
            description: New names for applications. Either one name for the only application, or C(OLD=NEW) for each.
            type: list
            elements: str
          without:
            description: The applications to leave out.
            type: list
            elements: str
          open:
            description: The fields that are not secret.
            type: list
            elements: str
          environment:
            description: The environment to import from a spreadsheet of BTDF.
            type: str
          encoding:
            description: The encoding of files that are not in Unicode and do not name their encoding, such as V(cp1252).
            type: str
  add:
    short_description: Check whether a server can be added to the environment
    description: Changes nothing but firewalld. C(add_server.yml) runs this entry point on all servers before it adds O(sso_new_server).
    options: &server
      sso_operator:
        description: Unix user who sends the requests of playbooks to C(ssod).
        type: str
        default: root
      sso_new_server:
        description: The host that becomes a server. It must be in group C(sso_servers) or C(sso_standbys).
        type: str
      sso_removed_server:
        description: The server to remove.
        type: str
      sso_rotate:
        description:
          - Whether to rotate the master secret, which the removed server had. V(yes) rotates it, V(no) keeps it.
          - If you keep the secret, somebody with a copy of that server's disk or memory could decrypt every value.
        type: str
      sso_server_is_gone:
        description:
          - Whether to remove a server that does not answer, without deleting its keys.
          - For C(rebuild_cluster.yml), it says that the lost members can never run again, so their fence password may stay valid.
        type: bool
        default: false
  remove:
    short_description: Remove a server from the environment, and make all others refuse its certificates
    description: Removes O(sso_removed_server). C(remove_server.yml) runs this entry point on all servers.
    options: *server
  ca_step:
    short_description: Check whether the replacement of the CA can take its next step
    description: Refuses the next step until every server has completed the previous one. C(rotate_ca.yml) runs this entry point on all servers.
    options:
      sso_operator:
        description: Unix user who sends the requests of playbooks to C(ssod).
        type: str
        default: root
      sso_ca_to:
        description: The next step of the replacement.
        type: str
        choices: [trust, issue, drop, undone]
        required: true
      sso_ca_rotate:
        description: C(now) replaces the CA even if it does not expire soon.
        type: str
      sso_ca_renew_days:
        description: C(rotate_ca.yml) replaces a CA with less than this many days left.
        type: int
        default: 400
      sso_ca_drop:
        description: Whether to stop trusting the old CA, after every server has a certificate of the new one.
        type: bool
        default: false
      sso_ca_database_trusts:
        description: Whether a database that somebody else manages (C(external)) already trusts the new CA as well as the old one.
        type: bool
        default: false
      sso_ca_programs_trust:
        description: Whether the programs that have a certificate from C(issue_certificate.yml) already trust the new CA as well as the old one.
        type: bool
        default: false
      sso_ca_undo:
        description: Whether to go back to the old CA. The playbook C(undo_rotate_ca.yml) sets it.
        type: bool
        default: false
