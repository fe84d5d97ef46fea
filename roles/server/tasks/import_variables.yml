---
- name: Store the variables, and read them back
  holdfast.sso._import_variables:  # noqa: args[module]  its action has other options
    application: "{{ sso_application }}"
    config: "{{ sso_config }}"
    prefix: "{{ sso_prefix }}"
    names: "{{ sso_variables | holdfast.sso.as_list }}"
    hosts: "{{ query('ansible.builtin.inventory_hostnames', sso_source_hosts) }}"
    overwrite: "{{ sso_overwrite | bool }}"
    caller: "{{ sso_operator }}"
    file: "{{ sso_lines_file | holdfast.sso.full_path }}"
  become: true
