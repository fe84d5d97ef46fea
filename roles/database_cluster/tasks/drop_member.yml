---
# Runs for one remaining member, whose new settings are in _sso_remaining. It applies nothing else, because the inventory may already name
# the next members.
- name: Install tools that work while a member is missing
  ansible.builtin.import_tasks: tools.yml

- name: Take the member out of the settings of our tools
  ansible.builtin.template:
    src: sso-database.json.j2
    dest: /etc/holdfast/sso-database.json
    mode: "0644"
  vars:
    _sso_tool_settings: "{{ _sso_remaining }}"

- name: Take the member out of the synchronous replicas, and of the names that may replicate
  ansible.builtin.replace:
    path: "{{ _sso_remaining.configuration }}/{{ item.key }}"
    regexp: "{{ item.value }}"
  loop: "{{ _sso_traces | dict2items }}"
  loop_control:
    label: "{{ item.key }}"
  vars:
    _sso_quoted: '"{{ _sso_member_step.member | regex_escape }}"'
    _sso_traces:
      conf.d/holdfast-cluster.conf: ", {{ _sso_quoted }}|{{ _sso_quoted }}, "
      pg_ident.conf: '^{{ _sso_database_replication_map }} {{ _sso_quoted }} .*\n'

# The role makes no slots, but a slot that somebody has made for the member would keep WAL until the disk is full.
- name: Apply that, and drop a replication slot with the member's name
  ansible.builtin.shell:
    cmd: |
      cd /
      /usr/sbin/runuser -u postgres -- {{ _sso_remaining.binaries }}/pg_ctl status -D {{ _sso_remaining.data | quote }} >/dev/null || exit 0
      timeout 60 /usr/sbin/runuser -u postgres -- {{ _sso_remaining.binaries }}/psql -XAtq -v ON_ERROR_STOP=1 -p {{ _sso_remaining.port }} \
        -v member={{ _sso_member_step.member | quote }}
    stdin: |
      SELECT pg_reload_conf();
      SELECT pg_terminate_backend(pid, 5000) FROM pg_stat_replication WHERE application_name = :'member';
      SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots
        WHERE slot_name = translate(lower(:'member'), '-.', '__') AND slot_type = 'physical' AND NOT active;
  changed_when: true
