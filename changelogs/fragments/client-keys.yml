---
security_fixes:
  - >-
    A new key of a client revokes its earlier keys. Before, the old machine of a rebuilt client could read all that the client may read.
    If you have rebuilt a client under an earlier release, delete ``/etc/ssoctl/tls`` on it, and run ``site.yml``.
    That revokes all its earlier keys.
  - >-
    remove_client.yml - take the client's name out of all applications and roles. Before, a client that was off during its removal could go
    on reading, if neither the folder nor a server had its newest certificate. For clients that you have removed earlier, run the playbook again.
  - >-
    exposure.yml - compare what was read with the current values of all configurations. Before, the list missed a password that another
    configuration has too, so a thief could go on using it. If you have relied on such a list, run the playbook again.
breaking_changes:
  - >-
    A client gets a certificate for a new key only if Ansible can log in to one server that reaches the SSO database, also with ``--limit``.
    Otherwise, the run refuses that client: bring the server or the database back, and run it again. A renewal needs no database.
  - Two machines cannot share one client name, because the second one revokes the key of the first. Give each its own inventory name.
  - To add a removed client again, also add it to its applications, with ``ssoctl application users APP --add certificate:HOST``.
  - >-
    The lookups fail if they have ``field`` and no name, or only an empty list. Before, they returned ``[]``, which a task could write as a
    password. Add the name, or skip the task while the list is empty.
minor_changes:
  - The SSO database records the key of each new client. The servers no longer use ``/etc/ssod/clients``, and you can delete that directory.
bugfixes:
  - >-
    issue_certificate.yml - ask a server whether the program's key is revoked, and replace such a key. Before, the playbook reported a
    certificate that all servers refuse. It refuses a signing request with a revoked key: make a new key and a new request.
  - >-
    cluster - write a member's IP address into ``corosync.conf`` if its name has begun to resolve to a loopback address. Before, the run only
    warned, and Corosync did not find the others after a restart. If the address is not certain, the run refuses: set ``sso_cluster_link_address``.
  - An enabled application can lose its last user, and stays enabled. An import accepts such an application too.
