---
# Moves the files of the directory _sso_carry.from on _sso_carry.host to the directory _sso_carry.to on the control node. With
# _sso_carry.copies, the host keeps them.
- name: Make the directory on the control node
  holdfast.sso._on_control_node:
    module: ansible.builtin.file
    args:
      path: "{{ _sso_carry.to }}"
      state: directory
      mode: "0700"
  changed_when: false

- name: Carry the files
  delegate_to: "{{ _sso_carry.host }}"
  block:
    - name: Make a place for the files
      # It belongs to the user who fetches them. If the fetch needed `become`, Ansible would read each whole file into memory.
      ansible.builtin.tempfile:
        state: directory
        path: /var/tmp
        suffix: .snapshot
      become: false
      register: __sso_carry_place
      changed_when: false

    - name: Move them there
      ansible.builtin.shell: |
        set -eu
        find {{ _sso_carry.from | ansible.builtin.quote }} -type f \
          -exec {{ 'cp' if _sso_carry.copies | default(false) else 'mv' }} --target-directory="$place" {} +
        chown --recursive --reference="$place" "$place"
        ls "$place"
      environment:
        place: "{{ __sso_carry_place.path }}"
      register: __sso_carried
      changed_when: false

    - name: Copy them to the control node
      ansible.builtin.fetch:
        src: "{{ __sso_carry_place.path }}/{{ item }}"
        dest: "{{ _sso_carry.to }}/{{ item }}"
        flat: true
      loop: "{{ __sso_carried.stdout_lines }}"
      become: false
      changed_when: false
  always:
    - name: Remove them from the host
      ansible.builtin.file:
        path: "{{ __sso_carry_place.path }}"
        state: absent
      changed_when: false
      when: __sso_carry_place.path is defined
