---
- name: Stop the service, and disable it
  ansible.builtin.systemd_service:
    name: "{{ _sso_client_service }}"
    state: stopped
    enabled: false

# The unit is last, because it tells the next run that something is left.
- name: Remove the list of deliveries, their state and the unit
  ansible.builtin.file:
    path: "{{ item }}"
    state: absent
  loop: "{{ [_sso_client_plan_file, _sso_client_state, _sso_client_runtime, _sso_client_metrics, _sso_client_unit] | select }}"

- name: Make systemd forget the unit
  ansible.builtin.systemd_service:
    daemon_reload: true
