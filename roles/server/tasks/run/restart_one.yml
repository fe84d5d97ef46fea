---
# Restarts the server _sso_restarting. Each task runs once, so a failure ends the run on all hosts. Then no other server is restarted.
- name: Ask the server for its present state
  holdfast.sso.server_info:
    caller: "{{ _sso_restarting_operator }}"
  become: true
  delegate_to: "{{ _sso_restarting }}"
  run_once: true
  register: __sso_now
  # A server that does not answer has nothing to lose, and a restart may help it.
  failed_when: false

- name: Refuse to restart a server that would lose its only keyring
  holdfast.sso.refuse:
    reasons: >-
      the master was lost during this run: {{ _sso_restarting }} was not restarted, because it would lose the keyring with which it
      decrypts, and no server after it was restarted. Next: status.yml shows whether the others have lost it too, and what to do. Then run
      this again
  vars:
    _sso_server: "{{ __sso_now.server | default({}) }}"
  run_once: true
  when:
    - not (hostvars[_sso_restarting]._sso_keeps_copy or hostvars[_sso_restarting]._sso_finds_master)
    - _sso_server.key_id | default('', true) != '' and _sso_server.state != 'attached'

- name: Keep a standby that has become the master during this run
  delegate_to: "{{ _sso_restarting }}"
  run_once: true
  when: hostvars[_sso_restarting]._sso_becomes_plain and __sso_now.server.master | default('') == _sso_restarting and sso_topology == 'standby_promotion'
  block:
    - name: Let ssod become the master again
      ansible.builtin.import_tasks: standby/allow.yml

    - name: Refuse to restart the master as a plain server
      holdfast.sso.refuse:
        reasons: "{{ _sso_restarting }} has become the master during this run, and was not restarted as a plain server: run this again"

- name: Make this version the current one
  ansible.builtin.command:
    argv: [sh, -c, "{{ lookup('ansible.builtin.template', 'switch.sh.j2') }}"]
  changed_when: true
  vars:
    # The task has the variables of the first host, whose Python may be another one.
    _sso_home: "{{ hostvars[_sso_restarting]._sso_installed_in }}"
  delegate_to: "{{ _sso_restarting }}"
  run_once: true
  when: not hostvars[_sso_restarting]._sso_installation.is_current

# A restart can take longer than a standby waits before it takes over.
- name: Pause takeovers while the master restarts
  ansible.builtin.command:
    argv: [/usr/sbin/runuser, -u, "{{ _sso_pausing_operator }}", --, "{{ _sso_ssoctl }}", master, pause, --for, 5m, "{{ _sso_pausing_for }}"]
  become: true
  delegate_to: "{{ _sso_pausing }}"
  run_once: true
  register: __sso_paused
  changed_when: false
  failed_when: false
  ignore_unreachable: true
  ignore_errors: true
  when: &restarts_master sso_promotion == 'automatic' and (__sso_now.server | default({})).mastership | default('passive') != 'passive'

- name: Restart the server
  block:
    - name: Restart ssod
      holdfast.sso._start_ssod:
        state: restarted
      delegate_to: "{{ _sso_restarting }}"
      run_once: true

    # systemd reports ssod as ready even without a keyring. If a server does not get back to its earlier state, no other server may be
    # restarted.
    - name: Wait until the server is back in its earlier state
      holdfast.sso.server_info:
        caller: "{{ _sso_restarting_operator }}"
      become: true
      delegate_to: "{{ _sso_restarting }}"
      run_once: true
      register: __sso_after
      until: >-
        __sso_after.server is defined
        and (__sso_after.server.can_decrypt or not _sso_server.can_decrypt | default(false))
        and (__sso_after.server.state == 'attached' or _sso_server.state | default('') != 'attached')
        and (__sso_after.server.key_id == _sso_key_id or not _sso_server.can_decrypt | default(false))
        and __sso_after.server.version == _sso_wheels.version
      vars:
        _sso_server: "{{ __sso_now.server | default({}) }}"
        # The earlier key id or, if there was a rotation in the meantime, the new one.
        _sso_key_id: "{{ (__sso_after.environment | default({}, true)).current_key_id | default(_sso_server.key_id | default(none), true) }}"
      retries: 30
      delay: 1
      # A later task reports this, with an explanation.
      ignore_errors: true
      when: not ansible_check_mode
  always:
    - name: Let the standbys take over again
      ansible.builtin.command:
        argv: [/usr/sbin/runuser, -u, "{{ _sso_pausing_operator }}", --, "{{ _sso_ssoctl }}", master, resume, "{{ _sso_pausing_for }}"]
      become: true
      delegate_to: "{{ _sso_pausing }}"
      run_once: true
      register: __sso_resumed
      changed_when: false
      # The pause also ends by itself.
      failed_when: false
      ignore_unreachable: true
      ignore_errors: true
      when: *restarts_master

- name: Refuse to restart another server
  holdfast.sso.refuse:
    reasons: >-
      {{ _sso_restarting }} was restarted and did not return to its earlier state, so no other server was restarted: {{ _sso_sentence }}.
      See `journalctl -u ssod` there, fix it, then run this again{{ '' if hostvars[_sso_restarting]._sso_installation.is_current else
      '; or go back to ' ~ hostvars[_sso_restarting]._sso_version_before ~ ' with the site.yml of its release' }}
  vars:
    _sso_sentence: "{{ (__sso_after.server | default({})).sentence | default(__sso_after.msg | default('it does not answer')) }}"
  run_once: true
  when: __sso_after is failed
