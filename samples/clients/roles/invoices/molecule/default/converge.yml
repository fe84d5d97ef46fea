---
- name: Run the role with test values  # noqa: role-name[path]  the scenario works wherever the role is
  hosts: all
  become: true
  gather_facts: false
  vars:
    sso_mock_values:
      billing/db: {user: invoices, password: "it's a test"}
  roles:
    - "{{ playbook_dir }}/../.."
