---
- name: Make the directory of ssoctl
  ansible.builtin.file:
    path: "{{ _sso_client_etc }}"
    state: directory
    owner: root
    group: root
    mode: "0755"
  when: _sso_client_is_server

- name: Tell ssoctl which servers there are
  ansible.builtin.copy:
    content: "{{ lookup('ansible.builtin.template', 'client.toml.j2') }}"
    dest: "{{ _sso_client_config }}"
    owner: root
    group: root
    mode: "0644"
