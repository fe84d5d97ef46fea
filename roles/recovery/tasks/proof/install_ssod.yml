---
- name: Install ssod in the scratch place
  ansible.builtin.include_role:
    name: holdfast.sso.server
    tasks_from: install/main
  vars:
    _sso_root: "{{ _sso_scratch }}/ssod"
    _sso_current: "{{ _sso_scratch }}/ssod/current"
    _sso_ssoctl: "{{ _sso_scratch }}/ssod/current/bin/ssoctl"
    _sso_ssoctl_links: []
    # Do not touch the new files of the host's own ssod, which are waiting for a restart.
    _sso_files: []
    _sso_is_scratch: true
