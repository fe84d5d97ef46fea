---
- name: Make the directory of this version
  ansible.builtin.file:
    path: "{{ _sso_home }}/.wheels"
    state: directory
    mode: "0755"

- name: Copy the wheelhouse to the host
  ansible.builtin.unarchive:
    src: "{{ _sso_wheels.archive }}"
    dest: "{{ _sso_home }}/.wheels"
  # The role recovery needs its temporary ssod in check mode too.
  when: not ansible_check_mode or _sso_is_scratch | default(false)

- name: Install ssod and its dependencies
  ansible.builtin.command:
    argv: [sh, -c, "{{ lookup('ansible.builtin.file', 'install-ssod') }}"]
  environment:
    TARGET: "{{ _sso_home }}"
    CHECKSUM: "{{ _sso_wheels.sha256 }}"
    PYTHON: "{{ _sso_python }}"
    ANSIBLE_PYTHON: "{{ ansible_facts['python']['executable'] }}"
    INSTALL_FROM: "{{ sso_install_from }}"
    INDEX_URL: "{{ sso_index_url | default('', true) }}"
  changed_when: true
