---
# Runs on one host: the new master, unless --limit leaves it out. If a step fails, the old master stays.
- name: Prepare the new master
  become: true
  run_once: true
  delegate_to: "{{ _sso_candidate }}"
  delegate_facts: true
  block:
    - name: Make a plain server a standby
      ansible.builtin.include_tasks: make_standby.yml
      when: _sso_promotion.becomes_standby

    # An interrupted site.yml may have written ssod.toml for a plain server, and the new master would stop at its next start.
    - name: Keep a standby that the inventory lists as a plain server
      ansible.builtin.include_role:
        name: holdfast.sso.server
        tasks_from: standby/allow
      when: _sso_promotion.stays_standby

    # After a rollback, the server may lack only an older secret. Perhaps nobody has that one, so the promotion then goes on without it.
    - name: Restore the master secret from the control node's backup
      holdfast.sso._restore:
        backup: "{{ _sso_promotion.backup }}"
        is_optional: "{{ not _sso_promotion.needs_restore }}"
      when: _sso_promotion.restores_backup
      register: __sso_restored

    - name: Test the activation again, with the master secret in place
      holdfast.sso.master_server:
        state: active
        caller: "{{ _sso_candidate_operator }}"
      check_mode: true
      changed_when: false
      when:
        - _sso_promotion.needs_restore
        - not _sso_promotion.is_cluster
        - not ansible_check_mode

    - name: Let the cluster move the master
      ansible.builtin.include_tasks: move.yml
      when: _sso_promotion.is_cluster
