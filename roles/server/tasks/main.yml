---
- name: Check the variables, the hosts and the inventory
  ansible.builtin.include_tasks: environment.yml
  when: not _sso_is_checked  # site.yml does this once, for all hosts

- name: Install ssod beside the running version
  ansible.builtin.import_tasks: install.yml

- name: Give ssod its certificate, its sealing key and its configuration
  ansible.builtin.import_tasks: configure.yml

- name: Migrate the SSO database, and start or restart ssod
  ansible.builtin.import_tasks: run.yml

- name: Enrol this server
  ansible.builtin.import_tasks: enrol.yml
  when: not _sso_host.is_enrolled

# This follows the enrolments, which announce new addresses. The master is attached to itself, even if its new settings cut it off.
- name: Check that this server reaches the SSO database, and still the master
  holdfast.sso._ssod_service:
    state: working
    needs_master: "{{ __sso_restarts | default({}) is changed and __sso_service.is_attached }}"

- name: Remove old versions and sealing keys
  holdfast.sso._ssod_cleanup:
    old_sealing_files: "{{ _sso_host.old_sealing_files }}"
    sealing_name: "{{ _sso_host.sealing_name }}"
    sealing: "{{ lookup('ansible.builtin.template', 'sealing.conf.j2', template_vars={'without_old_keys': true}) }}"

- name: Adopt the rows that are not signed
  ansible.builtin.include_tasks: rights/adopt.yml
  when: sso_adopt_rights | bool
