---
- name: Check the service
  hosts: all
  become: true
  gather_facts: false
  tasks:
    - name: Read the password as the service does
      ansible.builtin.command:
        argv: [runuser, -u, invoices, --, sh, -ec, '. /etc/invoices/invoices.conf; echo "$PASSWORD"']
      register: invoices_password
      changed_when: false
      failed_when: invoices_password.stdout != "it's a test"

    - name: Check that it runs
      ansible.builtin.systemd_service:
        name: invoices.service
      register: invoices_unit
      failed_when: invoices_unit.status.ActiveState != 'active'
