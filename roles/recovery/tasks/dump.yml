---
# Run this on the hosts of the SSO database. It makes one dump on the control node, and writes nothing to the database.
- name: Find the PostgreSQL cluster
  holdfast.sso.database_state:
    cluster: "{{ sso_database_cluster | default('', true) }}"
  register: __sso_dumped_postgresql
  when: sso_database_engine == 'postgresql'

- name: Check whether this is the primary
  ansible.builtin.command:
    argv: [/usr/sbin/runuser, -u, postgres, --, psql, --no-psqlrc, --tuples-only, --no-align, "--port={{ __sso_dumped_postgresql.cluster.port }}",
           --command, "SELECT NOT pg_is_in_recovery()", "{{ _sso_database }}"]
    chdir: /
  register: __sso_primary
  check_mode: false
  changed_when: false
  failed_when: false  # a member of a database cluster may be down; a later task checks that there is a primary
  when: sso_database_engine == 'postgresql'

- name: Choose the host of the dump, and make a directory for the dump on the control node
  holdfast.sso.environment_backup:
    act: begin
    directory: "{{ sso_environment_backup_dir }}"
    engine: "{{ sso_database_engine }}"
    hosts: "{{ dict(ansible_play_hosts | zip(ansible_play_hosts | map('extract', hostvars, '__sso_primary'))) }}"
  run_once: true
  register: __sso_dump

- name: Dump the SSO database, and copy the dump to the control node
  when: inventory_hostname == __sso_dump.host and not ansible_check_mode
  block:
    - name: Make a place for the dump
      # The directory belongs to the user who fetches the dump. If the fetch needed `become`, Ansible would read the whole dump into memory.
      ansible.builtin.tempfile:
        state: directory
        path: /var/tmp
        suffix: .dump
      become: false
      register: __sso_dump_place
      changed_when: false

    - name: Dump the SSO database in a consistent state
      ansible.builtin.shell: |
        set -eu
        umask 077
        cd /
        {% if sso_database_engine == 'postgresql' %}
        /usr/sbin/runuser -u postgres -- pg_dump --format=custom --port={{ __sso_dumped_postgresql.cluster.port }} {{ _sso_database }} \
          >"$place"/{{ _sso_dump_name }}
        {% else %}
        copy=$(/usr/sbin/runuser -u {{ _sso_user }} -- mktemp --directory /var/tmp/holdfast-dump.XXXXXX)
        trap 'rm -rf "$copy"' EXIT
        /usr/sbin/runuser -u {{ _sso_user }} -- {{ _sso_ssoctl }} database dump --config {{ _sso_config }} --output "$copy"/copy
        cat "$copy"/copy >"$place"/{{ _sso_dump_name }}
        {% endif %}
        chown --reference="$place" "$place"/{{ _sso_dump_name }}
        sha256sum <"$place"/{{ _sso_dump_name }}
      environment:
        place: "{{ __sso_dump_place.path }}"
      register: __sso_dumped
      changed_when: true

    - name: Copy it to the control node
      ansible.builtin.fetch:
        src: "{{ __sso_dump_place.path }}/{{ _sso_dump_name }}"
        dest: "{{ __sso_dump.directory }}/{{ _sso_dump_name }}"
        flat: true
      become: false
  rescue:
    - name: Keep no incomplete dump
      ansible.builtin.import_tasks: discard_dump.yml
  always:
    - name: Remove the dump from the host
      ansible.builtin.file:
        path: "{{ __sso_dump_place.path }}"
        state: absent
      changed_when: false
      when: __sso_dump_place.path is defined
