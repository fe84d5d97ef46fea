---
- name: Make the key, on one member
  ansible.builtin.command:
    argv: [/usr/sbin/corosync-keygen, -k, "{{ _sso_authkey }}"]
    creates: "{{ _sso_authkey }}"
  run_once: true
  delegate_to: "{{ _sso_member_plan.key.source }}"
  when: _sso_member_plan.key.is_missing

- name: Copy the key to the members that have another key, or none
  when: not ansible_check_mode  # it has made no key
  block:
    - name: Make a directory on the control node that only this user can open
      holdfast.sso._private_directory:
      register: __sso_carrier
      run_once: true

    # Print neither the content nor the checksum of the key.
    - name: Fetch the key
      ansible.builtin.fetch:
        src: "{{ _sso_authkey }}"
        dest: "{{ __sso_carrier.path }}/authkey"
        flat: true
      delegate_to: "{{ _sso_member_plan.key.source }}"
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
      holdfast.sso._private_directory:
        remove: "{{ __sso_carrier.path }}"
      run_once: true
      when: __sso_carrier.path is defined
