---
# A cluster replaces a lost master by itself. The listener must not interfere.
- name: Refuse a topology in which the cluster promotes
  holdfast.sso._refuse:
    reasons: "with sso_topology {{ sso_topology | default('') }} the cluster replaces a lost master by itself: no event listener is needed"
  when: sso_topology | default('standby_promotion') != 'standby_promotion'

- name: Make the listener's directories
  ansible.builtin.file:
    path: "{{ item }}"
    state: directory
    owner: "{{ sso_event_user }}"
    mode: "0700"
  loop: ["{{ sso_event_directory }}", "{{ sso_event_directory }}/tls"]
  register: __sso_event_directories

- name: Give it a certificate, and the CA for checking the sender of alerts
  ansible.builtin.include_role:
    name: holdfast.sso.pki
  vars:
    sso_certificate_directory: "{{ sso_event_directory }}/tls"
    sso_certificate_owner: "{{ sso_event_user }}"
    sso_certificate_group: root
    _sso_stores_later: true  # this play has only local connections
    sso_certificate_python: "{{ ansible_playbook_python }}"
    # The address at which Alertmanager and the servers reach the listener. ansible_host may be another one, or missing.
    sso_certificate_names: "{{ hostvars[inventory_hostname].sso_certificate_names | default([]) | holdfast.sso.as_list + [sso_event_address] }}"
  when: not (ansible_check_mode and __sso_event_directories is changed)  # nothing exists yet to compare with

- name: Write the variables for the rulebook
  ansible.builtin.copy:
    content: "{{ _sso_event_variables | to_nice_yaml }}"
    dest: "{{ sso_event_directory }}/variables.yml"
    owner: "{{ sso_event_user }}"
    mode: "0600"
  vars:
    _sso_event_variables:
      sso_environment: "{{ sso_environment }}"
      sso_event_address: "{{ sso_event_address }}"
      sso_event_port: "{{ sso_event_port | int }}"
      sso_event_directory: "{{ sso_event_directory | holdfast.sso.full_path }}"
      sso_event_mode: "{{ sso_event_mode }}"
      sso_event_grace: "{{ sso_event_grace | int }}"
      sso_event_notify: "{{ sso_event_notify | holdfast.sso.as_list }}"
  when: not (ansible_check_mode and __sso_event_directories is changed)
