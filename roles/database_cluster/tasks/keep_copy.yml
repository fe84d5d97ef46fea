---
# Runs on the last member of a cluster, whose settings are in _sso_remaining. A promotion first replays all WAL that is on the disk. Without
# its mark, the copy begins a new cluster. So the data of the lost members counts as foreign, and is never erased.
- name: Promote the copy of the database, without a connection to any host
  ansible.builtin.shell: |
    set -e
    cd {{ _sso_remaining.data | quote }}
    control() { /usr/sbin/runuser -u postgres -- {{ _sso_remaining.binaries }}/pg_ctl --pgdata {{ _sso_remaining.configuration | quote }} --timeout 600 "$@"; }
    if [ -e standby.signal ]; then
      control status || control start --log /var/log/postgresql/sso-rebuild.log --options "-c listen_addresses='' -c primary_conninfo=''"
      control promote
    fi
    ! control status || control stop --mode fast
    rm -f sso-database-cluster
  changed_when: true
