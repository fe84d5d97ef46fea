---
# To decide what to restart, look at what is running, not at what this run has changed. After an interrupted run, a restart may still be
# needed.
- name: Check whether ssod runs with the installed version and configuration
  ansible.builtin.shell: |
    [ "$(systemctl is-enabled ssod.service) $(systemctl is-active ssod.service)" = 'enabled active' ] || echo stopped
    [ "$(readlink {{ _sso_current }})" = {{ _sso_home }} ] || echo outdated
    [ "$(systemctl show --property NeedDaemonReload --value ssod.service)" = no ] || echo outdated
    [ "$({{ _sso_fingerprint_at_start }})" = "$(cat {{ _sso_stamp_of_start }})" ] || echo outdated
    {{ 'echo outdated' if (__sso_snapshot_directories | default({})).needs_restart | default(false) else '' }}
    [ "$({{ _sso_fingerprint_at_reload }})" = "$(cat {{ _sso_stamp_of_reload }})" ] || echo reload
  register: __sso_running
  check_mode: false
  changed_when: false

- name: Start ssod, or reload it
  ansible.builtin.include_tasks: start.yml
  when: "'stopped' in __sso_running.stdout_lines or __sso_running.stdout_lines == ['reload']"

- name: Restart ssod if it runs another version or configuration
  ansible.builtin.include_tasks: restart.yml
  when: _sso_outdated | length > 0

- name: Enrol a server without the keyring through one that has it
  ansible.builtin.include_tasks: enrol_elsewhere.yml
  when: not __sso_look | default({}) | holdfast.sso.can_sign and not _sso_awaits_restore

- name: Enrol this server as soon as it answers and reaches the database
  holdfast.sso.server:
    name: "{{ inventory_hostname }}"
    address: "{{ sso_address }}"
    may_become_master: "{{ sso_may_become_master }}"
    caller: "{{ sso_operator }}"
  become: true
  register: __sso_enrolled
  until: __sso_enrolled is success
  retries: "{{ 0 if ansible_check_mode else 15 }}"
  delay: 1
  when: not _sso_awaits_restore

- name: Remove old versions, but keep the previous one
  ansible.builtin.command:
    argv: [sh, -c, "{{ lookup('ansible.builtin.template', 'prune.sh.j2') }}"]
  register: __sso_pruned
  changed_when: __sso_pruned.stdout != ''
  check_mode: false
  # Skip this if the host has only this version and the previous one.
  when: __sso_versions.stdout_lines[3:] | difference(['current', 'previous', _sso_wheels.directory]) | length > 1
