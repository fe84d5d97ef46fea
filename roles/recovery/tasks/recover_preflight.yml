---
# Runs on all hosts of the new environment. It refuses a recovery that cannot work, and marks the hosts as belonging to this dump.
- name: Read the files
  ansible.builtin.import_tasks: recover/read_dump.yml

# The mark records to which dump the data on a host belongs, so that an interrupted recovery can continue.
- name: Check whether this host already has an environment
  ansible.builtin.shell: |
    set -o pipefail
    for path in /etc/ssod/ssod.toml /var/lib/ssod/keyring.sealed /var/lib/ssod/sso.db /etc/postgresql/*/*/conf.d/holdfast.conf; do
      [ ! -e "$path" ] || echo "$path"
    done
    pg_lsclusters --no-header 2>/dev/null | while read -r version name port status _; do
      [ "$status" = online ] || continue
      cd / && runuser -u postgres -- psql --no-psqlrc --tuples-only --no-align --port="$port" --dbname={{ _sso_database }} \
        --command="SELECT 'the database {{ _sso_database }} of PostgreSQL $version/$name' WHERE to_regclass('environment') IS NOT NULL" 2>/dev/null
    done || true  # PostgreSQL or the database may not exist here
    cat {{ _sso_recovery_mark }} 2>/dev/null || true
  args:
    executable: /bin/bash
  register: __sso_holds
  check_mode: false
  changed_when: false

- name: Find the version of PostgreSQL that would restore the dump
  ansible.builtin.shell: |
    set -o pipefail
    candidate() { LC_ALL=C apt-cache "$@" policy postgresql | sed -n 's/^ *Candidate: *\([0-9]\+\).*/\1/p'; }
    pg_lsclusters --no-header 2>/dev/null | while read -r version name _; do
      case $cluster in "" | "$version/$name") echo "$version" ;; esac
    done | grep . && exit
    candidate | grep . && exit
    # A clean host has no package lists yet. Fetch them to a temporary directory, because this task must change nothing.
    lists=$(mktemp --directory)
    trap 'rm -rf "$lists"' EXIT
    chmod 0755 "$lists"
    set -- --option=Dir::State::Lists="$lists" --option=Dir::Cache::pkgcache= --option=Dir::Cache::srcpkgcache=
    apt-get "$@" --quiet=2 update >/dev/null
    candidate "$@"
  args:
    executable: /bin/bash
  environment:
    cluster: "{{ sso_database_cluster | default('', true) }}"
  register: __sso_restoring
  check_mode: false
  changed_when: false
  failed_when: false  # if apt finds no packages, the installation of PostgreSQL fails later
  when: sso_database_engine == 'postgresql' and inventory_hostname == _sso_recovered_place

- name: Refuse a recovery that cannot work, and list every reason
  holdfast.sso.refuse:
    heading: the recovery was refused, and nothing was changed
    reasons: "{{ _sso_recovery_refusals }}"
  run_once: true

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
