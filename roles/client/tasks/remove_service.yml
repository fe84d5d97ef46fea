---
# Only the service can bring the old files back. On a revoked host, `ssoctl deliver status` shows only the refusal, so read the state.
- name: Wait up to two minutes for a change that may still be reverted
  ansible.builtin.shell: |
    for second in $(seq 120); do
      systemctl is-active --quiet holdfast-deliver.service || exit 0
      grep -qs -e '"is_busy":true' -e '"can_revert":true' /var/lib/ssoctl/state.json || exit 0
      sleep 1
    done
    echo unfinished
  register: __sso_client_watch
  changed_when: false
  check_mode: false

# Otherwise, the service stays. The other steps must go on, so playbooks/guard/unsettled_units.yml fails the run after them.
- name: Remove the service if its change has ended
  when: __sso_client_watch.stdout is falsy
  block:
    - name: Stop the service, and disable it
      ansible.builtin.systemd_service:
        name: holdfast-deliver.service
        state: stopped
        enabled: false

    # The unit is last, because it tells the next run that something is left.
    - name: Remove the list of deliveries, their state and the unit
      ansible.builtin.file:
        path: "{{ item }}"
        state: absent
      loop:
        - /etc/ssoctl/deliveries.json
        - /var/lib/ssoctl
        - /run/holdfast-deliver
        - "{{ sso_client_metrics_directory and [sso_client_metrics_directory, 'holdfast-deliver.prom'] | path_join }}"
        - /etc/systemd/system/holdfast-deliver.service
      when: item is truthy

    - name: Make systemd forget the unit
      ansible.builtin.systemd_service:
        daemon_reload: true
