---
# Run this on the hosts of the SSO database. It makes one dump on the control node, and writes nothing to the database.
- name: Refuse a database that others run
  ansible.builtin.assert:
    that: sso_database_engine != 'external'
    fail_msg: >-
      sso_database_engine is external: rely on snapshots (drill.yml tests them), or
      ask the people who run the SSO database to dump it (pg_dump --format=custom). Then make a backup of the
      master secret (backup_secret.yml), and keep both together
    quiet: true

- name: Find the PostgreSQL cluster
  ansible.builtin.include_role:
    name: holdfast.sso.database
    tasks_from: gather_state
    public: true
  when: sso_database_engine == 'postgresql'

- name: Check whether this is the primary
  ansible.builtin.command:
    argv: [runuser, -u, postgres, --, psql, --no-psqlrc, --tuples-only, --no-align, "--port={{ _sso_cluster[3] }}", --command,
           "SELECT NOT pg_is_in_recovery()", "{{ _sso_database }}"]
    chdir: /
  register: __sso_primary
  check_mode: false
  changed_when: false
  failed_when: false  # a member of a database cluster may be down; a later task checks that there is a primary
  when: sso_database_engine == 'postgresql'

- name: Record where and when the dump is made
  ansible.builtin.set_fact:
    _sso_dump_host: >-
      {%- for name in ansible_play_hosts
          if sso_database_engine == 'sqlite' or (hostvars[name].__sso_primary | default({})).stdout | default('') | trim == 't' -%}
      {{ '' if not loop.first else name }}
      {%- endfor -%}
    _sso_dumped_at: "{{ now(utc=true, fmt='%Y-%m-%dT%H:%M:%SZ') }}"
  run_once: true

- name: Refuse to continue without a database
  ansible.builtin.assert:
    that: _sso_dump_host != ''
    fail_msg: >-
      no host of {{ ansible_play_hosts_all | join(', ') }} runs the SSO database as its primary: bring it back first.
      {{ __sso_primary.stderr | default('') }}
    quiet: true
  run_once: true

- name: Record the place of the dump on the control node
  ansible.builtin.set_fact:
    # The directory gets its final name, without `.part`, after a test has shown that the backup opens the dump.
    _sso_pair_part: "{{ _sso_environment_backup_dir }}/{{ _sso_dumped_at | regex_replace('[-:]', '') }}.part"
  run_once: true

- name: Make the directory for it on the control node
  ansible.builtin.file:
    path: "{{ _sso_pair_part }}"
    state: directory
    mode: "0700"
  delegate_to: localhost
  run_once: true
  vars: &control_node
    ansible_connection: local
    ansible_python_interpreter: "{{ ansible_playbook_python }}"
    ansible_become: false
  changed_when: false
  when: not ansible_check_mode

- name: Dump the SSO database, and copy the dump to the control node
  when: inventory_hostname == _sso_dump_host and not ansible_check_mode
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
        runuser -u postgres -- pg_dump --format=custom --port={{ _sso_cluster[3] }} {{ _sso_database }} >"$place"/{{ _sso_dump_name }}
        {% else %}
        copy=$(runuser -u {{ _sso_user }} -- mktemp --directory /var/tmp/holdfast-dump.XXXXXX)
        trap 'rm -rf "$copy"' EXIT
        runuser -u {{ _sso_user }} -- {{ _sso_ssoctl }} database dump --config {{ _sso_config }} --output "$copy"/copy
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
        dest: "{{ _sso_pair_part }}/{{ _sso_dump_name }}"
        flat: true
      become: false

    - name: Read the checksum of the copy
      ansible.builtin.stat:
        path: "{{ _sso_pair_part }}/{{ _sso_dump_name }}"
        checksum_algorithm: sha256
      delegate_to: localhost
      vars: *control_node
      register: __sso_dump_here

    - name: Refuse a copy that differs from the dump
      ansible.builtin.assert:
        that: __sso_dump_here.stat.checksum == (__sso_dumped.stdout_lines | last).split()[0]
        fail_msg: >-
          {{ _sso_pair_part }}/{{ _sso_dump_name }} differs from the dump on {{ _sso_dump_host }}: run this again. If it happens again, check the
          disks
        quiet: true
  rescue:
    - name: Remove an incomplete dump from the control node
      ansible.builtin.file:
        path: "{{ _sso_pair_part }}"
        state: absent
      delegate_to: localhost
      vars: *control_node

    - name: Report why there is no dump
      ansible.builtin.fail:
        msg: "{{ ansible_failed_result.msg }}"
  always:
    - name: Remove the dump from the host
      ansible.builtin.file:
        path: "{{ __sso_dump_place.path }}"
        state: absent
      changed_when: false
      when: __sso_dump_place.path is defined
