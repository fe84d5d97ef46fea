---
- name: Ask the standby, and refuse a promotion that cannot work
  holdfast.sso._promotion_plan:
    only_check: true
  become: true
  run_once: true
  delegate_to: "{{ _sso_candidate }}"

- name: Store the promotion, and notify people
  run_once: true
  vars:
    _sso_event_open: "{{ sso_event_directory | holdfast.sso.full_path }}/open-{{ _sso_environment_in_file }}-{{ sso_expected_epoch | int }}.txt"
    _sso_event_text: "{{ lookup('ansible.builtin.template', 'promotion_open.txt.j2') }}"
    # A file that is older than this loss belongs to an earlier loss, after which the master came back by itself.
    _sso_event_is_open: "{{ __sso_event_opened.stat.exists and __sso_event_opened.stat.mtime > _sso_event_lost_at | float }}"
  block:
    - name: Make the directory for open promotions
      holdfast.sso._on_control_node:
        module: ansible.builtin.file
        args:
          path: "{{ sso_event_directory | holdfast.sso.full_path }}"
          state: directory
          mode: "0700"

    - name: Check whether this promotion is already open
      holdfast.sso._on_control_node:
        module: ansible.builtin.stat
        args:
          path: "{{ _sso_event_open }}"
      register: __sso_event_opened

    - name: Remove the question about an earlier loss
      holdfast.sso._on_control_node:
        module: ansible.builtin.file
        args:
          path: "{{ _sso_event_open }}"
          state: absent
      when: not _sso_event_is_open

    # Notify people once for each loss, however often the alert fires. Write the record after the message. So an interruption can cause a
    # second message, but not a lost one.
    - name: Notify the people who decide
      holdfast.sso._on_control_node:
        module: ansible.builtin.command
        args:
          argv: "{{ sso_event_notify }}"
          stdin: "{{ _sso_event_text }}"
      timeout: "{{ '_ansible.login.task_timeout' | holdfast.sso._decide(host=inventory_hostname, hostvars=hostvars, at_least=120) }}"
      changed_when: true
      when: not _sso_event_is_open and sso_event_notify | holdfast.sso.as_list | length > 0

    - name: Record that the promotion is open
      holdfast.sso._on_control_node:
        module: ansible.builtin.copy
        args:
          content: "{{ _sso_event_text }}"
          dest: "{{ _sso_event_open }}"
          mode: "0600"
      when: not _sso_event_is_open

- name: Show what must be decided
  holdfast.sso._report:
    msg: "{{ lookup('ansible.builtin.template', 'promotion_open.txt.j2') }}"
  run_once: true
