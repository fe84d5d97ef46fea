---
# With this file, the servers recognize a folder or an inventory that still has a retired passphrase or recipient.
- name: Give the servers the history of the backups
  ansible.builtin.copy:
    content: "{{ _sso_history }}"
    dest: /etc/ssod/backup-history.json
    owner: root
    group: root
    mode: "0600"
  become: true
  delegate_to: "{{ item }}"
  loop: "{{ _sso_history_takers }}"
  run_once: true
  diff: false
  # One server must not stop a backup or a rotation. The next site.yml tries again.
  ignore_errors: true  # noqa: ignore-errors
  ignore_unreachable: true
