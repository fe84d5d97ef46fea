---
# For the role client. Installs the same build as on a server, without the packages that only ssod needs.
- name: Decide which of the next steps have work
  ansible.builtin.import_tasks: install/plan.yml

- name: Install a Python for ssoctl
  ansible.builtin.include_tasks: install/packages.yml
  when: "'install/packages' in _sso_installation.steps"

- name: Install ssoctl
  ansible.builtin.include_tasks: install/venv.yml
  when: "'install/venv' in _sso_installation.steps"

- name: Make this version the current one
  ansible.builtin.include_tasks: version/switch.yml
  when: __sso_state.host.current != _sso_wheels.directory

- name: Remove old versions
  ansible.builtin.include_tasks: version/prune.yml
  when: __sso_state.host.builds | reject('eq', _sso_wheels.directory) | length > 1
