---
# Runs on the one host with the SSO database, after recover_preflight.yml.
- name: Restore the dump under another name, and prove that the backup opens it
  holdfast.sso._recover:
    step: load
  register: __sso_loaded

- name: Check which of its groups exist on the servers
  ansible.builtin.command:
    argv: "{{ ['getent', 'group', '--'] + __sso_loaded.groups }}"
  delegate_to: "{{ item }}"
  loop: "{{ groups['sso_servers'] }}"
  when: __sso_loaded.groups is truthy
  register: __sso_groups
  changed_when: false
  failed_when: false  # the next task reports every failure, and removes the dump
  ignore_unreachable: true
  ignore_errors: true  # noqa: ignore-errors

- name: Prepare it for the new servers, and give it its real name
  holdfast.sso._recover:
    step: publish
    loaded: "{{ __sso_loaded }}"
    found_groups: "{{ __sso_groups.results }}"
  register: __sso_published
