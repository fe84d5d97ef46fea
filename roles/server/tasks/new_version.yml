---
- name: Install this version of ssod
  ansible.builtin.include_tasks: venv.yml
  when: not _sso_is_installed

# No ssod is running yet that this could disturb, and the role pki needs the Python of this version.
- name: Make the first version on a host the current one
  ansible.builtin.command:
    argv: [sh, -c, "{{ lookup('ansible.builtin.template', 'switch.sh.j2') }}"]
  changed_when: true
  when: _sso_version_before == ''
