---
# ssod logs in to PostgreSQL by its common name, which only the pebble of Debian 12 (m2) issues. PostgreSQL and Prometheus need none, so they use
# the pebble of Debian 13 (db1).
- name: Run two ACME servers
  hosts: [db1, m2]
  gather_facts: false
  tasks:
    - name: Make the certificate of its own API
      ansible.builtin.command:
        cmd: >-
          openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 30 -subj /CN={{ inventory_hostname }}
          -addext subjectAltName=DNS:{{ inventory_hostname }}
          -keyout /etc/ssl/pebble.key -out /etc/ssl/pebble.pem
        creates: /etc/ssl/pebble.pem

    - name: Configure pebble
      ansible.builtin.copy:
        content: "{{ item.value }}"
        dest: "{{ item.key }}"
        mode: "0644"
      loop: "{{ _files | dict2items }}"
      loop_control:
        label: "{{ item.key }}"
      vars:
        _settings:
          listenAddress: ":14000"
          managementListenAddress: ":15000"
          certificate: /etc/ssl/pebble.pem
          privateKey: /etc/ssl/pebble.key
          httpPort: 80
        _files:
          /etc/pebble.json: "{{ {'pebble': _settings} | to_json }}"
          /etc/systemd/system/pebble.service: |
            [Service]
            # By default, pebble delays and refuses requests at random, to test its clients.
            Environment=PEBBLE_VA_NOSLEEP=1 PEBBLE_WFE_NONCEREJECT=0
            ExecStart=/usr/bin/pebble -config /etc/pebble.json

    - name: Start pebble
      ansible.builtin.systemd_service:
        name: pebble.service
        state: started
        daemon_reload: true

    - name: Wait until pebble listens
      ansible.builtin.wait_for:
        port: "{{ item }}"
      loop: [14000, 15000]

    - name: Read the certificate of its API
      ansible.builtin.slurp:
        src: /etc/ssl/pebble.pem
      register: __api

    - name: Get the root CA, which pebble makes at each start
      ansible.builtin.uri:
        url: https://{{ inventory_hostname }}:15000/roots/0
        ca_path: /etc/ssl/pebble.pem
        use_proxy: false
        return_content: true
      register: __root

- name: Get the first certificates
  hosts: all
  gather_facts: false
  vars:
    _pebble: "{{ 'm2' if 'sso_servers' in group_names else 'db1' }}"
  tasks:
    - name: Trust the API of pebble
      ansible.builtin.copy:
        content: "{{ hostvars[_pebble].__api.content | b64decode }}"
        dest: /etc/ssl/pebble-api.pem
        mode: "0644"

    - name: Let certbot use only pebble
      ansible.builtin.copy:
        content: |
          server = https://{{ _pebble }}:14000/dir
          non-interactive = true
          agree-tos = true
          register-unsafely-without-email = true
        dest: /etc/letsencrypt/cli.ini
        mode: "0644"

    - name: Leave the renewals to the tests
      ansible.builtin.systemd_service:
        name: certbot.timer
        state: stopped
        enabled: false

    - name: Write both root CAs
      ansible.builtin.copy:
        content: "{{ hostvars.db1.__root.content ~ hostvars.m2.__root.content }}"
        dest: /etc/ssl/pebble-root.pem
        mode: "0644"

    - name: Get a certificate. Only ssod keeps its key at a renewal
      ansible.builtin.command:
        cmd: certbot certonly --standalone --cert-name host -d {{ inventory_hostname }} {{ '--reuse-key' if 'sso_servers' in group_names else '' }}
        creates: /etc/letsencrypt/live/host
      environment:
        REQUESTS_CA_BUNDLE: /etc/ssl/pebble-api.pem
        no_proxy: "{{ _pebble }}"
