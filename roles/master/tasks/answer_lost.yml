---
# The alert is only a reason to check. What happens next depends on the present state of the servers and the database.
- name: Refuse a play whose hosts do not run together
  holdfast.sso._require_lockstep:
  run_once: true

- name: Ask the servers for their state
  ansible.builtin.import_tasks: ask_one_server.yml
  vars:
    _sso_must_reach_database: true

- name: Decide which standby would be promoted, and until when the master may come back by itself
  ansible.builtin.set_fact:
    _sso_event_answer: >-
      {{ '_checks.failover.failover_plan' | holdfast.sso._decide(
           look=(_sso_status if _sso_status.environment | default(none) else {}),
           groups=groups, topology=sso_topology, mode=sso_event_mode, environment=sso_environment | string, hostvars=hostvars,
           told=sso_event_environment | default(sso_environment, true) | string,
           is_asked_for=sso_expected_epoch is defined and sso_expected_epoch is not none) }}
    _sso_event_deadline: "{{ now().timestamp() + sso_event_grace | int }}"
  run_once: true

- name: Refuse to react, and list every reason
  holdfast.sso._refuse:
    heading: there is no reaction to the lost master, and nothing was changed
    reasons: "{{ _sso_event_answer.refusals }}"
  run_once: true

- name: Wait for it to come back by itself
  holdfast.sso.server_info:
    caller: "{{ hostvars[_sso_status.item].sso_operator | default(sso_operator) }}"
  become: true
  delegate_to: "{{ _sso_status.item }}"
  run_once: true
  register: __sso_event_look
  until: >-
    '_checks.failover.master_is_active' | holdfast.sso._decide(environment=__sso_event_look.environment | default(none))
         or now().timestamp() >= _sso_event_deadline | float
  retries: "{{ [sso_event_grace | int, 1] | max }}"
  delay: 1
  changed_when: false

- name: Refuse to react if the database was lost in the meantime
  holdfast.sso._refuse:
    reasons: >-
      {{ _sso_status.item }} lost the SSO database while this run waited for the master. So it is not known whether the master is active, and
      nothing was changed. Bring the database back first
  when: __sso_event_look.environment | default(none) is none
  run_once: true

- name: Report that no server must be promoted
  holdfast.sso._report:
    msg: "{{ __sso_event_look.environment.master }} acts as the master, epoch {{ __sso_event_look.environment.epoch }}: nothing is done"
  run_once: true
  when: "'_checks.failover.master_is_active' | holdfast.sso._decide(environment=__sso_event_look.environment)"

- name: Promote the standby, or ask a person to confirm it
  when: not '_checks.failover.master_is_active' | holdfast.sso._decide(environment=__sso_event_look.environment)
  block:
    - name: Record which standby to promote, from which epoch, and when the master was lost
      ansible.builtin.set_fact:
        _sso_event_lost_at: "{{ now().timestamp() - (__sso_event_look.environment.master_confirmed_seconds | default(now().timestamp(), true) | float) }}"
        _sso_event_standby: "{{ _sso_event_answer.standbys | first }}"
        _sso_event_epoch: "{{ sso_expected_epoch | default(__sso_event_look.environment.epoch) | int }}"
      run_once: true

    - name: Prepare the promotion for a person's confirmation
      ansible.builtin.include_tasks: answer_lost/ask.yml
      vars:
        sso_new_master: "{{ _sso_event_standby }}"
        sso_expected_epoch: "{{ _sso_event_epoch }}"
      when: sso_event_mode == 'ask'

    - name: Promote the standby
      ansible.builtin.include_tasks: promote.yml
      vars:
        sso_new_master: "{{ _sso_event_standby }}"
        sso_expected_epoch: "{{ _sso_event_epoch }}"
      when: sso_event_mode == 'promote'
