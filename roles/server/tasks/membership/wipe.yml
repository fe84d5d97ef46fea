---
# Runs on the removed server. It deletes everything that the server needs to act as a part of the environment. The audit log, the backups
# and the snapshots in the directories of sso_snapshot_places are kept.
- name: Check whether this host can be wiped, and whether it has deliveries
  holdfast.sso.host_state:
    read:
      listed: ["{{ _sso_unit }}", "{{ _sso_delivery_unit }}"]
    may_be_down: true
  failed_when: false  # the report names a host that was not wiped
  ignore_errors: true  # also if sudo refuses
  register: __sso_wipe

- name: Wipe the server
  when: __sso_wipe.host.files is defined
  block:
    - name: Stop ssod, and disable it
      ansible.builtin.systemd_service:
        name: ssod.service
        state: stopped
        enabled: false
      when: _sso_unit in __sso_wipe.host.files

    - name: Remove the service for deliveries
      ansible.builtin.include_role:
        name: holdfast.sso.client
        tasks_from: remove_service
      when: _sso_delivery_unit in __sso_wipe.host.files

    - name: Stop installing renewed certificates
      ansible.builtin.include_role:
        name: holdfast.sso.pki
        tasks_from: renewal_remove

    - name: Overwrite the secret files
      ansible.builtin.command:
        argv: [shred, --remove, "{{ item }}"]
        removes: "{{ item }}"
      loop: >-
        {{ [_sso_state ~ '/keyring.sealed', _sso_sealing_file, _sso_sealing_pin, _sso_etc ~ '/tls/server.key', _sso_rclone_config, _sso_snapshot_key]
           + _sso_sealing_keys + ['/etc/ssoctl/tls/server.key'] }}

    - name: Overwrite the local copy
      ansible.builtin.command:
        argv: [find, "{{ _sso_state }}", -maxdepth, "1", -name, "local-copy-*", -exec, shred, --remove, "{}", +]
        removes: "{{ _sso_state }}/local-copy-*"

    - name: Overwrite the files of rclone
      ansible.builtin.command:
        argv: [find, "{{ _sso_rclone_directory }}", -type, f, -exec, shred, --remove, "{}", +]
        removes: "{{ _sso_rclone_directory }}"

    - name: Remove state, configuration and certificate
      ansible.builtin.file:
        path: "{{ item }}"
        state: absent
      loop:
        - "{{ _sso_state }}"
        - "{{ _sso_etc }}"
        - /etc/ssoctl/client.toml
        - /etc/ssoctl/tls
        - "{{ _sso_unit }}"
        - "{{ _sso_sealing_dropin | dirname }}"
        - "{{ _sso_logrotate }}"
        - /run/ssod.started
        - /run/ssod.reloaded
      register: __sso_deleted
      # A mount point stays (EBUSY). It is empty if the error names it, and nothing below it.
      failed_when: >-
        __sso_deleted is failed and not (__sso_deleted.msg.startswith('rmtree failed: [Errno 16]') and __sso_deleted.msg.endswith("'" ~ item ~ "'"))

    - name: Make systemd forget the unit
      ansible.builtin.systemd_service:
        daemon_reload: true
      when: _sso_unit in __sso_wipe.host.files
