---
# Runs on all hosts of the new environment. It refuses a recovery that cannot work, and marks the hosts as belonging to this dump.
- name: Refuse a play whose hosts do not run together
  holdfast.sso._require_lockstep:
  run_once: true

- name: Read the files
  ansible.builtin.import_tasks: recover/read_dump.yml

- name: Refuse a distribution that cannot work, and closed ports
  ansible.builtin.include_role:
    name: holdfast.sso.common
    tasks_from: platform
  vars:
    _sso_tests_ports: true
    _sso_platform_heading: the recovery was refused, and nothing was changed

# The mark records to which dump the data on a host belongs, so that an interrupted recovery can continue.
- name: Check whether this host already has an environment
  ansible.builtin.shell: |
    cd /
    for path in /etc/ssod/ssod.toml /var/lib/ssod/keyring.sealed /var/lib/ssod/sso.db; do
      [ ! -e "$path" ] || echo "$path"
    done
    {% for each in __sso_platform.host.postgresql %}
    ls {{ (each.configuration ~ '/conf.d/holdfast.conf') | quote }} 2>/dev/null
    /usr/sbin/runuser -u postgres -- {{ (each.binaries ~ '/psql') | quote }} -XAt --port={{ each.port | int }} --dbname={{ _sso_database }} 2>/dev/null \
      --command="SELECT 'the database {{ _sso_database }} of PostgreSQL {{ each.version }}/{{ each.name }}' WHERE to_regclass('environment') IS NOT NULL"
    {% endfor %}
    cat {{ _sso_recovery_mark }} 2>/dev/null || true
  register: __sso_holds
  check_mode: false
  changed_when: false

- name: Find the version of PostgreSQL that would restore the dump
  ansible.builtin.command:
    argv: [sh, -c, "{{ 'echo ' ~ _sso_installed[-1].version | int if _sso_installed else _sso_os.postgresql_version_command }}"]
    expand_argument_vars: false
  vars:
    _sso_label: "{{ sso_database_cluster | default('', true) | split('/') }}"
    _sso_installed: >-
      {{ __sso_platform.host.postgresql if _sso_label == ['']
         else __sso_platform.host.postgresql | selectattr('version', 'eq', _sso_label[0]) | selectattr('name', 'eq', _sso_label[-1]) }}
  register: __sso_restoring
  check_mode: false
  changed_when: false
  failed_when: false  # if apt finds no packages, the installation of PostgreSQL fails later
  when: sso_database_engine == 'postgresql' and inventory_hostname == _sso_recovered_place

- name: Refuse a recovery that cannot work, and list every reason
  holdfast.sso._refuse:
    heading: the recovery was refused, and nothing was changed
    reasons: >-
      {{ '_recovery.checks.recovery_errors' | holdfast.sso._decide(
           dump=_sso_recover_dump,
           kind=__sso_dump_kind.stdout | default(''), sha256=_sso_recover_sha256,
           secret=_sso_recover_secret, opener_fault=_sso_opener.error,
           groups=groups, topology=sso_topology, engine=sso_database_engine, version=_sso_restoring_version | int, holds=_sso_holding,
           snapshot=_sso_recover_snapshot, rclone_config=_sso_rclone_config,
           has_files=(sso_recover_dump | default('') or sso_recover_secret | default('')) is truthy)
         + ansible_play_hosts | map('extract', hostvars, ['_sso_host', 'server_errors']) | flatten }}
  vars:
    # The version of the PostgreSQL that has the SSO database, or of the one that would be installed. 0 if it is not known.
    _sso_restoring_version: "{{ hostvars[_sso_recovered_place].__sso_restoring.stdout_lines | default([]) | last | default(0) | int }}"
  run_once: true

- name: Try the unit that opens the backup, unless this run continues a recovery
  ansible.builtin.include_tasks: recover/try_unit.yml
  when: inventory_hostname == _sso_recovered_place and _sso_recover_sha256 not in __sso_holds.stdout_lines

- name: Unpack the snapshot, unless this run continues a recovery
  ansible.builtin.include_tasks: recover/snapshot.yml
  when: _sso_recover_snapshot != '' and _sso_recover_sha256 not in _sso_holding.values() | flatten

- name: Mark this host as belonging to this dump
  ansible.builtin.copy:
    content: "{{ _sso_recover_sha256 }}\n"
    dest: "{{ _sso_recovery_mark }}"
    owner: root
    group: root
    mode: "0644"

- name: Record the start time
  ansible.builtin.set_fact:
    _sso_recovery_began: "{{ now().timestamp() }}"
