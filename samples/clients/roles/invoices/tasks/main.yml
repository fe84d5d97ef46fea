---
- name: Make the user
  ansible.builtin.user:
    name: invoices
    system: true
    create_home: false

- name: Write the unit
  ansible.builtin.copy:
    src: invoices.service
    dest: /etc/systemd/system/invoices.service
    mode: "0644"
  register: invoices_unit

- name: Make systemd read the unit  # noqa: no-handler  the next task needs the unit
  ansible.builtin.systemd_service:
    daemon_reload: true
  when: invoices_unit is changed

- name: Keep the configuration current
  holdfast.sso.delivery:
    template: invoices.conf.j2
    dest: /etc/invoices/invoices.conf
    owner: invoices
    restart: invoices.service

- name: Run the service
  ansible.builtin.systemd_service:
    name: invoices.service
    state: started
    enabled: true
  when: not (ansible_check_mode and invoices_unit is changed)
