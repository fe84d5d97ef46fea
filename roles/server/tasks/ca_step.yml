---
# Runs on all servers. Every server must have completed the previous step: one that is down would come back with a certificate or a CA that
# the others no longer trust.
- name: Ask every server for its state
  ansible.builtin.import_tasks: state/ask_servers.yml

- name: Take the next step of the CA
  ansible.builtin.import_role:
    name: holdfast.sso.pki
    tasks_from: rollover
    public: false
