---
# ansible-playbook holdfast.sso.issue_certificate -i INVENTORY -e sso_program=NAME [-e sso_program_request=FILE]
# Issues a certificate for a program on another host, or renews it (docs/operations/certificates.md). NAME is a DNS name, such as
# billing.example.com. The playbook runs only on this control node, and connects to no host.
- name: Issue a certificate for a program
  hosts: "{{ 'sso_servers' if groups['sso_servers'] | default([]) else 'localhost' }}"
  strategy: linear
  gather_facts: false
  tasks:
    - name: Refuse an inventory without SSO servers
      holdfast.sso.refuse:
        reasons: "the inventory has no host in the group sso_servers: add the inventory of Holdfast with a second -i"
      when: not groups['sso_servers'] | default([])

    - name: Issue a certificate for a program
      ansible.builtin.include_role:
        name: holdfast.sso.pki
        tasks_from: program
      run_once: true
