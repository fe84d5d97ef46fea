---
argument_specs:
  main:
    short_description: Give this host a private key and a certificate, and the CA certificate for checking other hosts
    description:
      - The servers keep the environment's CA, encrypted under the admin key. A host's private key is made on the host and never leaves it.
      - If the key, the certificate or the CA certificate changes, the role notifies the handlers that listen to C(sso certificate changed).
    author: Holdfast maintainers
    options: &options
      sso_environment:
        description: Name of this environment. It separates the admin keys of several environments on one control node.
        type: str
        default: default
      sso_control_dir:
        description:
          - Directory on the control node for the admin key, and for what the playbooks write (docs/operations/control-node.md).
          - By default C(~/.config/holdfast/ENVIRONMENT), where ENVIRONMENT is O(sso_environment).
        type: path
      sso_admin_key_file:
        description:
          - File on the control node with the admin key, which opens the environment's state and has the passphrase of the backups.
          - By default C(admin.key) in O(sso_control_dir).
        type: path
      sso_pki_dir:
        description: Directory on the control node that gets the certificates of the environment's CA. By default C(pki) in O(sso_control_dir).
        type: path
      sso_environment_is_new:
        description:
          - Confirms that the environment is new. You need it only if the host of the database does not answer, because that host could
            already belong to an environment.
          - A host that answers and already belongs to an environment is refused in any case. So is the admin key of another environment.
        type: bool
        default: false
      sso_servers_are_lost:
        description:
          - Confirms that these empty hosts replace all servers of the admin key's environment, whose database has survived.
          - They then get the state from C(admin.json) in C(sso_backup_dir).
        type: bool
        default: false
      sso_ca_days:
        description: Days for which a new CA is valid.
        type: int
        default: 3650
      sso_ca_key_is_lost:
        description: Whether to make a new admin key, because the old one is lost. C(rotate_ca.yml) can replace the CA then (docs/operations/control-node.md).
        type: bool
        default: false
      sso_certificate_source:
        description:
          - With C(environment_ca), the environment's CA signs the certificates.
          - With C(files), you provide them in O(sso_certificate_file), O(sso_certificate_key_file) and O(sso_certificate_ca_file).
        type: str
        choices: [environment_ca, files]
        default: environment_ca
      sso_certificate_days:
        description: Days for which the certificate of a host or a program is valid. It never outlives its CA. By default, it lasts as long as the CA.
        type: int
      sso_certificate_renew_days:
        description: With O(sso_certificate_days), a certificate with less than this many days left is renewed.
        type: int
        default: 30
      sso_certificate_names:
        description: More names and addresses for the host's certificate, such as C(sso.example.com) or C(192.0.2.10).
        type: list
        elements: str
        default: []
      sso_certificate_takes_crl:
        description:
          - Whether to install the list of revoked certificates as C(revoked.crl), if there is one. The role that includes C(pki) sets it.
        type: bool
        default: false
      sso_certificate_refused_keys:
        description:
          - SHA-256 hashes of public keys that are revoked or belong to other servers. A host with such a key gets a new one.
          - C(add_server.yml) sets it. With the word V(all), every host gets a new key in each run, so set that only with C(-e).
        type: list
        elements: str
        default: []
      sso_certificate_file:
        description:
          - File with your certificate and its chain. The host's inventory name must be one of the DNS names and, with PostgreSQL, also the
            common name.
        type: path
      sso_certificate_key_file:
        description: File with the private key of your certificate.
        type: path
      sso_service_certificate_file:
        description:
          - File with your certificate for PostgreSQL, Prometheus or the event listener. A host that also runs C(ssod) needs it, because
            these services must not have the key of C(ssod). On other hosts, the default is O(sso_certificate_file).
        type: path
      sso_service_certificate_key_file:
        description: File with the private key of O(sso_service_certificate_file).
        type: path
      sso_certificate_ca_file:
        description: File with the CA that signed the certificates of all hosts of the environment.
        type: path
      sso_certificate_files_remote:
        description:
          - Whether your certificate files are on the managed host, which then installs renewed files by itself. With C(false), they are on
            the control node.
        type: bool
        default: true
      sso_certificate_directory:
        description: Directory for the certificate on the host. The role that includes C(pki) sets it.
        type: path
        default: /etc/ssod/tls
      sso_certificate_owner:
        description: Owner of the private key. The role that includes C(pki) sets it.
        type: str
        default: root
      sso_certificate_group:
        description: Group that may read the private key. The role that includes C(pki) sets it.
        type: str
        default: ssod
      sso_certificate_python:
        description: A Python interpreter on the host that has I(cryptography). The role that includes C(pki) sets it.
        type: path
        default: /opt/ssod/current/bin/python
  ca:
    short_description: Only make the environment's state and its CA
    description: Does nothing if there is a CA. No host gets a certificate.
    options: *options
  control_node:
    short_description: Refuse a control node without the present admin key
    description: Changes no host. C(site.yml) and other playbooks run it first, on all hosts of the environment. It also takes the environment's lock.
    options:
      <<: *options
      sso_makes_backup:
        description: Whether the run may make a backup of the master secret. If so, the inventory must name the present recipients.
        type: bool
        default: true
  lock:
    short_description: Refuse to continue while another run changes the environment
    description: Changes no host. It takes a lock that ends with this run of Ansible. The entry point C(control_node) does that too.
    options: *options
  program:
    short_description: Issue a certificate for a program on another host
    description:
      - Writes C(client.key), C(client.pem) and C(ca.pem) to a folder on the control node. The servers record the certificate.
      - Changes nothing while the certificate is valid for long enough.
      - Refuses every name that a host of the environment could have in its certificate.
    options:
      <<: *options
      sso_program:
        description: The DNS name of the program, such as C(billing.example.com). C(ssod) knows the program as C(certificate:NAME).
        type: str
        required: true
      sso_program_dir:
        description: Directory on the control node for the files of programs. Each program has a folder in it. By default C(programs) in O(sso_control_dir).
        type: path
      sso_program_request:
        description: A file with the program's signing request in PEM, if the program has its own key. C(client.key) is not written then.
        type: path
        default: ""
