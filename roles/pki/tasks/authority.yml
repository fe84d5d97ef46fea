---
- name: Read the certificate, the CA and the public key that are on this host
  ansible.builtin.command:
    argv: [sh, -c, "{{ _sso_look }}"]
  vars:
    _sso_looked_at:
      - "{{ sso_certificate_directory }}/server.pem"
      - "{{ sso_certificate_directory }}/ca.pem"
      - "{{ sso_certificate_directory }}/server-keys"  # the role server needs to know whether it exists
      - "{{ _sso_renewal_files.timer }}"
      - "{{ _sso_certificate_key }}"
  register: __sso_found
  check_mode: false
  changed_when: false

# The playbooks have checked this already. Repeat it for people who use this role alone.
- name: Refuse to replace the CA of another environment
  holdfast.sso.control_node:
    environment: "{{ sso_environment }}"
    control_dir: "{{ _sso_control_dir }}"
    pki_dir: "{{ _sso_pki_dir }}"
    authorities: "{{ _sso_ca_trusted }}"
    hosts: "{{ ansible_play_hosts }}"
    known: "{{ (__sso_control_node | default({})).known | default([]) }}"
    needs_keys: "{{ not sso_ca_key_is_lost | bool }}"
  run_once: true

- name: Make the environment's CA on the control node
  ansible.builtin.import_tasks: ca.yml

- name: Stop playbooks that would look for the CA in its default folder
  ansible.builtin.include_tasks: moved.yml
  when: _sso_needs_note
