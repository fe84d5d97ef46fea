---
# systemd must forget a credential before its file goes. Otherwise, the unit could not start.
- name: Find the credentials of this role
  ansible.builtin.shell: >-
    find /etc/systemd/system -maxdepth 2 -name '{{ _sso_client_dropin | replace('.conf', '*.conf') }}';
    [ ! -d {{ _sso_client_credentials }} ] || find {{ _sso_client_credentials }} -type f ! -name '.*'
  register: __sso_client_found
  check_mode: false
  changed_when: false

- name: Remove the credentials that are no longer delivered
  vars:
    _sso_client_obsolete: "{{ __sso_client_found.stdout_lines | reject('in', _sso_client_kept) }}"
  when: _sso_client_obsolete is truthy
  block:
    - name: Stop loading the credentials that are no longer delivered
      ansible.builtin.file:
        path: "{{ item }}"
        state: absent
      loop: "{{ _sso_client_obsolete | select('match', '/etc/systemd/') }}"

    - name: Make systemd read its units again
      ansible.builtin.systemd_service:
        daemon_reload: true

    - name: Remove their files
      ansible.builtin.file:
        path: "{{ item }}"
        state: absent
      loop: "{{ _sso_client_obsolete | reject('match', '/etc/systemd/') }}"
