---
# Restarts this plain server as a standby, for promote_master.yml. The caller has proved that the server can get its keyring back.
# This runs in an incident. So it keeps the installed version, needs no CA, and changes in ssod.toml only what a standby needs.
# Its argument _sso_relies_on_master says that the keyring will come from the master. Its result _sso_places_problem is for the report.
- name: Restart ssod as a standby
  become: true
  vars:
    _sso_may_become_master: true
    _sso_home: "{{ _sso_current }}"
  block:
    - name: Read the state of this host
      ansible.builtin.import_tasks: state/read.yml

    - name: Plan only the files that a standby needs
      ansible.builtin.set_fact:
        _sso_os: "{{ _sso_platform.os }}"
        _sso_places_problem: ""
        _sso_plan:
          changed: true
          files: "{{ _sso_all_files | selectattr('dest', 'in', [_sso_sealing_dropin, _sso_unit]) }}"

    - name: Prepare the places for snapshots
      when: _sso_own_places | length > 0
      any_errors_fatal: false
      # the mirror for rclone may be lost too
      timeout: "{{ '_ansible.login.task_timeout' | holdfast.sso._decide(host=inventory_hostname, hostvars=hostvars, at_least=90) }}"
      block:
        - name: Prepare the places for snapshots
          ansible.builtin.include_tasks: configure/snapshots.yml
      rescue:
        - name: Continue without these places, and report that at the end
          ansible.builtin.set_fact:
            _sso_places_problem: "{{ ansible_failed_result.msg }}"

    - name: Make the sealing key
      ansible.builtin.import_tasks: sealing/create_key.yml
      when: sso_sealing_provider == 'systemd-creds' and _sso_sealing_key not in __sso_state.host.files

    - name: Prepare the token
      ansible.builtin.include_tasks: sealing/token.yml
      when: sso_sealing_provider == 'pkcs11'

    - name: Give the unit its sealing key and its directories for snapshots
      ansible.builtin.import_tasks: configure/files.yml

    - name: Configure the sealing
      ansible.builtin.replace:
        path: "{{ _sso_config }}"
        regexp: '^\[sealing\]\n(?:\n*[^\[\n].*\n)*'
        replace: "{{ lookup('ansible.builtin.template', 'sealing.toml.j2') }}"
        validate: "{{ _sso_ssoctl }} check %s"

    - name: Let ssod become the master
      ansible.builtin.import_tasks: standby/allow.yml

    - name: Check that the master still answers
      holdfast.sso.server_info:
        everywhere: true
        caller: "{{ sso_operator }}"
      register: __sso_before_restart
      when: _sso_relies_on_master

    - name: Refuse to restart a server that might lose its only keyring
      holdfast.sso.refuse:
        reasons: "the master was lost during this run, so {{ inventory_hostname }} was not restarted: run this again, which then uses the backup"
      when: _sso_relies_on_master and 'active' not in __sso_before_restart.everywhere.servers | map(attribute='mastership')

    - name: Restart ssod
      holdfast.sso._start_ssod:
        state: restarted

    - name: Wait until ssod reaches the SSO database
      holdfast.sso.server_info:
        caller: "{{ sso_operator }}"
      register: __sso_restarted
      until: __sso_restarted.database.reachable | default(false)
      retries: 30
      delay: 1
      when: not ansible_check_mode
