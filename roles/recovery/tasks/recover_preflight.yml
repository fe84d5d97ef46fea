---
# Runs on all hosts of the new environment. Only the last task changes a host. plugins/action/_recover.py has the steps.
- name: Refuse a distribution that cannot work, and closed ports
  ansible.builtin.import_role:
    name: holdfast.sso.common
    tasks_from: platform
    public: false
  vars:
    _sso_tests_ports: true
    _sso_platform_heading: the recovery was refused, and nothing was changed

- name: Check whether this host already has an environment
  holdfast.sso._recover:
    step: survey
  register: __sso_holds

- name: Refuse a recovery that cannot work, and list every reason
  holdfast.sso._recover:
    step: plan
  delegate_to: "{{ inventory_hostname }}"
  run_once: true
  register: _sso_recovery

- name: Check that systemd gives a unit what opens the backup
  holdfast.sso._recover:
    step: try_unit
  when: inventory_hostname == _sso_recovery.trying_host

- name: Open the snapshot in a scratch place
  holdfast.sso._recover:
    step: unpack
  when:
    - _sso_recovery.unpacks
    - inventory_hostname == _sso_recovery.master

- name: Find the environment's state, with its CA
  holdfast.sso._recover:
    step: find_state
  delegate_to: "{{ inventory_hostname }}"
  run_once: true

- name: Mark this host as belonging to this recovery
  holdfast.sso._recover:
    step: mark
