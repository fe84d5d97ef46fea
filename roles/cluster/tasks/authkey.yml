---
- name: See which members have the key
  ansible.builtin.stat:
    path: "{{ _sso_authkey }}"
    checksum_algorithm: sha256
    get_mime: false
  register: __sso_key

- name: Make the key, on one member
  ansible.builtin.command:
    argv: [/usr/sbin/corosync-keygen, -k, "{{ _sso_authkey }}"]
    creates: "{{ _sso_authkey }}"
  run_once: true
  delegate_to: "{{ inventory_hostname }}"
  when: _sso_keys | unique == ['']
  vars: &keys
    # If some members already belong to this cluster, their key is used, even if new members have a different key.
    _sso_belonging: "{{ _sso_member_plan.key_holders }}"
    _sso_keys: "{{ (_sso_belonging + _sso_members) | unique | map('extract', hostvars, '__sso_key') | map(attribute='stat.checksum', default='') | list }}"
    _sso_key_holder: >-
      {{ dict((_sso_belonging + _sso_members) | unique | zip(_sso_keys)) | dict2items(key_name='name', value_name='sum')
         | selectattr('sum') | map(attribute='name') | first | default(ansible_play_hosts[0]) }}

- name: Copy the key to the members that have another key, or none
  when:
    - _sso_keys | unique | length > 1 or _sso_keys | unique == ['']
    # In check mode, no key was made.
    - not ansible_check_mode
  vars: *keys
  block:
    - name: Make a directory on the control node that only this user can open
      holdfast.sso._on_control_node:
        module: ansible.builtin.tempfile
        args:
          state: directory
          prefix: holdfast-
      register: __sso_carrier
      run_once: true
      changed_when: false

    # Print neither the content nor the checksum of the key.
    - name: Fetch the key
      ansible.builtin.fetch:
        src: "{{ _sso_authkey }}"
        dest: "{{ __sso_carrier.path }}/authkey"
        flat: true
      delegate_to: "{{ _sso_key_holder }}"
      run_once: true
      changed_when: false
      diff: false
      no_log: true

    - name: Give every member the key
      ansible.builtin.copy:
        src: "{{ __sso_carrier.path }}/authkey"
        dest: "{{ _sso_authkey }}"
        owner: root
        group: root
        mode: "0400"
      diff: false
      no_log: true
  always:
    - name: Remove the key from the control node
      holdfast.sso._on_control_node:
        module: ansible.builtin.file
        args:
          path: "{{ __sso_carrier.path }}"
          state: absent
      run_once: true
      changed_when: false
      when: __sso_carrier.path is defined
