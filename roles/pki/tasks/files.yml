---
- name: Refuse what cannot work
  ansible.builtin.import_tasks: preflight.yml

- name: Refuse a certificate that does not work for this host
  holdfast.sso._with_python:
    python: "{{ sso_certificate_python }}"
    module: holdfast.sso.certificate_files
    args:
      certificate: "{{ _sso_own_files.sources.certificate }}"
      key: "{{ _sso_own_files.sources.key }}"
      ca: "{{ _sso_own_files.sources.ca }}"
      remote: "{{ sso_certificate_files_remote }}"
      server_name: "{{ _sso_own_files.requirements.server_name or omit }}"
      database_login: "{{ _sso_own_files.requirements.database_login or omit }}"
      reached_at: "{{ _sso_own_files.requirements.reached_at }}"
      usages: "{{ _sso_own_files.requirements.usages }}"

# This comes before the copies. With its earlier settings, the host could install the earlier files again.
- name: Let this host install renewed files by itself, if they are on it
  ansible.builtin.include_tasks: "{{ 'renewal.yml' if sso_certificate_files_remote | bool else 'renewal_remove.yml' }}"
  when: _sso_renewal.service != ''

- name: Install your certificate and CA
  ansible.builtin.copy:
    src: "{{ item.from }}"
    dest: "{{ sso_certificate_directory }}/{{ item.name }}"
    remote_src: "{{ sso_certificate_files_remote }}"
    owner: root
    group: root
    mode: "0644"
  loop:
    - name: server.pem
      from: "{{ _sso_own_files.sources.certificate }}"
    - name: ca.pem
      from: "{{ _sso_own_files.sources.ca }}"
  loop_control:
    label: "{{ item.name }}"
  notify: sso certificate changed

- name: Install your private key, which is on this host
  ansible.builtin.copy:
    src: "{{ _sso_own_files.sources.key }}"
    dest: "{{ _sso_certificate_key }}"
    remote_src: true
    owner: "{{ sso_certificate_owner }}"
    group: "{{ sso_certificate_group }}"
    mode: "{{ _sso_certificate_key_mode }}"
  # A diff would print the key.
  diff: false
  when: sso_certificate_files_remote | bool
  notify: sso certificate changed

- name: Install your private key, which is on the control node
  holdfast.sso._secret_copy:
    src: "{{ _sso_own_files.sources.key }}"
    dest: "{{ _sso_certificate_key }}"
    owner: "{{ sso_certificate_owner }}"
    group: "{{ sso_certificate_group }}"
    mode: "{{ _sso_certificate_key_mode }}"
  when: not sso_certificate_files_remote | bool
  notify: sso certificate changed
