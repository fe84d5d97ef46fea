---
- name: Copy the wheelhouse to the host
  ansible.builtin.copy:
    src: "{{ _sso_wheels.archive }}"
    dest: "{{ _sso_home }}/.wheels/"
    mode: "0644"
    directory_mode: "0755"
  diff: false
  register: __sso_wheels_copied
  changed_when: __sso_wheels_copied is changed and not _sso_is_scratch
  # The role recovery needs its temporary ssod in check mode too.
  when: not ansible_check_mode or _sso_is_scratch

- name: Install ssod and its dependencies
  ansible.builtin.command:
    argv: [sh, -c, "{{ lookup('ansible.builtin.file', 'install-ssod') }}"]
  environment:
    TARGET: "{{ _sso_home }}"
    CHECKSUM: "{{ _sso_wheels.sha256 }}"
    PYTHON: "{{ _sso_platform.python }}"
    INTERPRETER: "{{ _sso_platform.python_executable }}"
    INSTALL_FROM: "{{ sso_install_from }}"
    INDEX_URL: "{{ sso_index_url | default('', true) }}"
  changed_when: not _sso_is_scratch
