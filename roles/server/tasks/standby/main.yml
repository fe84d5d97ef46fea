---
# Restarts this plain server as a standby, for promote_master.yml. The caller has proved that the server can get its keyring back.
# This runs in an incident. So it keeps the installed version, needs no CA, and changes in ssod.toml only what a standby needs.
# Its argument _sso_relies_on_master says that the keyring will come from the master. Its result _sso_places_problem is for the report.
- name: Restart ssod as a standby
  become: true
  block:
    - name: Survey this server
      holdfast.sso._survey:
        scope: platform
        test_ports: false
        as_standby: true

    - name: Refuse variables that cannot work
      holdfast.sso._refuse:
        reasons: "{{ _sso_host.errors }}"
      when: _sso_host.found is falsy

    - name: Prepare the places for snapshots
      when: _sso_host.has_snapshot_places
      run_once: false  # otherwise, the other hosts of the play would fail, because they have no rescue
      any_errors_fatal: false
      timeout: "{{ _sso_host.task_seconds }}"  # the mirror for rclone may be lost too
      block:
        - name: Prepare the places for snapshots
          ansible.builtin.include_tasks: snapshots.yml
      rescue:
        - name: Continue without these places, and report that at the end
          ansible.builtin.set_fact:
            _sso_places_problem: "{{ ansible_failed_result.msg }}"

    - name: Make the key that seals the keyring
      ansible.builtin.import_tasks: sealing.yml

    - name: Set may_become_master in ssod.toml, and give ssod the sealing key
      holdfast.sso._ssod_config:
        sealing_section: "{{ lookup('ansible.builtin.template', 'sealing.toml.j2') }}"
        unit: "{{ lookup('ansible.builtin.template', 'ssod.service.j2') }}"
        sealing: "{{ lookup('ansible.builtin.template', 'sealing.conf.j2') }}"

    - name: Check that the master still answers
      holdfast.sso.server_info:
        everywhere: true
        caller: "{{ sso_operator }}"
      register: __sso_before_restart
      when: _sso_relies_on_master

    - name: Refuse to restart a server that might lose its only keyring
      holdfast.sso._refuse:
        reasons: "the master was lost during this run, so {{ inventory_hostname }} was not restarted: run this again, which then uses the backup"
      when: _sso_relies_on_master and 'active' not in __sso_before_restart.everywhere.servers | map(attribute='mastership')

    - name: Restart ssod
      holdfast.sso._ssod_service:
        state: restarted
        force: true

    - name: Wait until ssod reaches the SSO database
      holdfast.sso.server_info:
        caller: "{{ sso_operator }}"
      register: __sso_restarted
      until: __sso_restarted.database.reachable | default(false)
      retries: 30
      delay: 1
      when: not ansible_check_mode
