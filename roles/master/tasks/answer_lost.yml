---
# The alert is only a reason to check. What happens next depends on the present state of the servers and the database.
- name: Ask the servers for their state
  ansible.builtin.import_tasks: ask_one_server.yml
  vars:
    _sso_must_reach_database: true

- name: Wait for the master to come back by itself, or choose a standby
  holdfast.sso._lost_master:
    status: "{{ _sso_status }}"
  become: true
  delegate_to: "{{ _sso_status.item | default(inventory_hostname) }}"
  delegate_facts: true
  run_once: true
  register: __sso_loss

- name: Promote the standby, or ask a person to confirm it
  when: __sso_loss.standby is defined
  block:
    - name: Prepare the promotion for a person's confirmation
      ansible.builtin.include_tasks: answer_lost/ask.yml
      vars: &promotion
        sso_new_master: "{{ __sso_loss.standby }}"
        sso_expected_epoch: "{{ __sso_loss.epoch }}"
      when: sso_event_mode == 'ask'

    - name: Promote the standby
      ansible.builtin.include_tasks: promote.yml
      vars: *promotion
      when: sso_event_mode == 'promote'
