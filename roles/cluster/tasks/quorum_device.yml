---
- name: Refuse a distribution that cannot work
  ansible.builtin.include_role:
    name: holdfast.sso.common
    tasks_from: platform
  when: _sso_os is not defined  # site.yml has checked all hosts

- name: Install the quorum device
  holdfast.sso._packages:
    names: [corosync-qnetd]
    manager: "{{ _sso_os.package_manager }}"

- name: Open the port of the quorum device in firewalld
  holdfast.sso.firewalld_service:
    name: holdfast-quorum-device
    ports: [5403/tcp]
    zone: "{{ sso_firewalld_zone }}"
  when: sso_firewalld_zone | default('', true) != ''

- name: Check whether the quorum device runs, with TLS only
  ansible.builtin.shell: |
    [ "$(systemctl is-enabled corosync-qnetd.service) $(systemctl is-active corosync-qnetd.service)" = 'enabled active' ] || echo stopped
    grep -qzx req "/proc/$(systemctl show --property MainPID --value corosync-qnetd.service)/cmdline" || echo outdated
    [ ! -x /usr/bin/corosync-qnetd ] || echo installed
  register: __sso_running
  check_mode: false
  changed_when: false

- name: Run the quorum device
  when: "'installed' in __sso_running.stdout_lines"
  block:
    - name: Accept TLS only
      ansible.builtin.lineinfile:
        path: /etc/default/corosync-qnetd
        regexp: '^COROSYNC_QNETD_OPTIONS='
        line: 'COROSYNC_QNETD_OPTIONS="-s req"'
        mode: "0644"

    - name: Start the quorum device with its present configuration, now and at boot
      ansible.builtin.systemd_service:
        name: corosync-qnetd.service
        state: "{{ 'restarted' if 'outdated' in __sso_running.stdout_lines else 'started' }}"
        enabled: true
      when: "'stopped' in __sso_running.stdout_lines or 'outdated' in __sso_running.stdout_lines"
