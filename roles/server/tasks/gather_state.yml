---
- name: Read the state of ssod, of its files and of its unit
  holdfast.sso.host_state:
    root: "{{ _sso_root }}"
    hashed: "{{ _sso_all_files | map(attribute='dest') | product(['', '.next']) | map('join') + [_sso_sealing_token] }}"
    listed: "{{ _sso_sealing_keys + [_sso_sealing_pin, _sso_sealing_file, _sso_snapshot_key, _sso_rclone_config] + _sso_other_paths }}"
    accounts: ["{{ _sso_user }}", "{{ sso_operator }}"]
    pin_file: "{{ sso_sealing_pin_file | default(omit, true) }}"
    fingerprints:
      start: {command: "{{ _sso_fingerprint_at_start }}", stamp: "{{ _sso_stamp_of_start }}"}
      reload: {command: "{{ _sso_fingerprint_at_reload }}", stamp: "{{ _sso_stamp_of_reload }}"}
  vars:
    _sso_other_paths: "{{ _sso_rclone_programs + _sso_directories | map(attribute='dest') }}"
  register: __sso_state
