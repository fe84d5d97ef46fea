---
- name: Check whether this host installs renewed certificates by itself
  ansible.builtin.stat:
    path: "{{ _sso_renewal_files.timer }}"
    get_checksum: false
  register: __sso_renewal_timer

- name: Stop looking for renewed certificates
  when: __sso_renewal_timer.stat.exists
  block:
    - name: Stop the timer
      ansible.builtin.systemd_service:
        name: "{{ _sso_renewal_unit }}.timer"
        state: stopped
        enabled: false

    # With a pattern, systemctl accepts a unit that is not loaded.
    - name: Stop the program, and make systemd forget its last failure
      ansible.builtin.command:
        argv: [systemctl, "{{ item }}", "{{ _sso_renewal_unit }}.*"]
      loop: [stop, reset-failed]
      changed_when: true

    # The timer is last, because it tells the next run that something is left.
    - name: Remove the reports, the settings and the units
      ansible.builtin.file:
        path: "{{ item }}"
        state: absent
      loop: "{{ [sso_certificate_directory ~ '/not-renewed', _sso_renewal.flag | default('')] | select + _sso_renewal_files.values() | list }}"
      notify: sso certificate changed
