---
# What the people who run the database do. The role's rights and PgBouncer's settings come from the page that tells them.
- name: Run Patroni and PgBouncer, and let the SSO servers log in
  hosts: all
  gather_facts: false
  vars:
    _files: "{{ ansible_ssh_private_key_file | dirname }}"
    _page: "{{ lookup('ansible.builtin.file', playbook_dir ~ '/../../docs/operations/external-database.md') }}"
    _patroni_password: "{{ lookup('ansible.builtin.password', _files ~ '/patroni-password', chars=['ascii_letters']) }}"
    _role_password: "{{ lookup('ansible.builtin.password', _files ~ '/role-password', chars=['ascii_letters']) }}"
  tasks:
    - name: Make a CA, and a certificate for both database hosts  # noqa: run-once[task]
      ansible.builtin.command:
        cmd: openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 30 -keyout {{ item.key }}.key -out {{ item.key }}.pem {{ item.value }}
        chdir: "{{ _files }}"
        creates: "{{ item.key }}.pem"
      loop:
        - {key: db-ca, value: -subj /CN=db-ca}
        - key: db
          value: -subj /CN=db -CA db-ca.pem -CAkey db-ca.key -addext basicConstraints=CA:false -addext subjectAltName=DNS:pg1,DNS:pg2
      loop_control:
        label: "{{ item.key }}"
      delegate_to: localhost
      run_once: true

    - name: Prepare the SSO servers
      when: "'sso_servers' in group_names"
      block:
        - name: Add the CA to those of the host
          ansible.builtin.copy:
            src: "{{ _files }}/db-ca.pem"
            dest: /usr/local/share/ca-certificates/db-ca.crt
            mode: "0644"

        - name: Trust it
          ansible.builtin.command: update-ca-certificates
          changed_when: true

        - name: Create the group that reads the password
          ansible.builtin.group:
            name: ssod
            system: true

        - name: Create the directory of the password
          ansible.builtin.file:
            path: "{{ sso_database_password_file | dirname }}"
            state: directory
            mode: "0755"

        - name: Write the password
          ansible.builtin.copy:
            src: "{{ _files }}/role-password"
            dest: "{{ sso_database_password_file }}"
            group: ssod
            mode: "0640"
          when: _role_password | length > 0  # the lookup creates the file

    - name: Stop what Debian has started
      ansible.builtin.shell: pg_dropcluster --stop 17 main && systemctl disable --now etcd pgbouncer && rm -rf /var/lib/etcd/default
      args:
        removes: /etc/postgresql/17/main

    - name: Run etcd
      when: "'etcd_hosts' in group_names"
      block:
        - name: Let etcd listen to the other hosts
          ansible.builtin.copy:
            content: |
              ETCD_LISTEN_CLIENT_URLS=http://0.0.0.0:2379
              ETCD_ADVERTISE_CLIENT_URLS=http://etcd:2379
            dest: /etc/default/etcd
            mode: "0644"

        - name: Start etcd
          ansible.builtin.systemd_service:
            name: etcd.service
            state: started

    - name: Run the database
      when: "'patroni' in group_names"
      block:
        - name: Copy the certificate and its key
          ansible.builtin.copy:
            src: "{{ _files }}/{{ item }}"
            dest: /etc/patroni/{{ item }}
            owner: postgres
            mode: "0600"
          loop: [db.pem, db.key]

        - name: Configure Patroni and PgBouncer
          ansible.builtin.template:
            src: "{{ item.key }}.j2"
            dest: "{{ item.value }}"
            owner: postgres
            mode: "0600"
          loop: "{{ {'patroni.yml': '/etc/patroni/config.yml', 'pgbouncer.ini': '/etc/pgbouncer/pgbouncer.ini'} | dict2items }}"

        - name: Start them
          ansible.builtin.systemd_service:
            name: "{{ item }}"
            state: started
            enabled: true
          loop: [patroni.service, pgbouncer.service]

        - name: Wait until PostgreSQL is the primary or a replica
          ansible.builtin.uri:
            url: http://{{ inventory_hostname }}:8008/read-only
            use_proxy: false
          register: __member
          until: __member.status == 200
          retries: 120
          delay: 1

        - name: Create the role and the database
          ansible.builtin.command:
            cmd: runuser -u postgres -- psql -X -v ON_ERROR_STOP=1
            stdin: "{{ _page.split('```sql')[1].split('```')[0] }} ALTER ROLE holdfast PASSWORD '{{ _role_password }}';"
          when: __member.json.role == 'primary'
          changed_when: true
