---
# ansible-playbook holdfast.sso.remove_client -i INVENTORY -e sso_removed_client=HOST
# All servers that have the database refuse the certificates of HOST at once, and no application or role keeps its name.
# If HOST answers, its delivery service is removed. It keeps the files that it has.
- name: Refuse a run that cannot do its work
  ansible.builtin.import_playbook: guard/main.yml
  vars:
    _sso_playbook: remove_client

- name: Read the certificate of the client
  hosts: &client >-
    {{ [sso_removed_client | default('')] | intersect(groups['sso_clients'] | default([])) | difference(groups['sso_servers'] | default([])) or '!all' }}
  become: true
  strategy: linear
  gather_facts: false
  vars_files: vars/connection.yml
  tasks:
    - name: Read the certificate of the client
      ansible.builtin.import_role:
        name: holdfast.sso.client
        tasks_from: read_certificate

- name: Make all servers refuse the client
  hosts: sso_servers
  become: true
  strategy: linear
  gather_facts: false
  any_errors_fatal: true
  vars_files: vars/connection.yml
  tasks:
    - name: Refuse to continue while another run changes the environment
      ansible.builtin.include_role:
        name: holdfast.sso.pki
        tasks_from: lock

    - name: Revoke the certificates of the client
      ansible.builtin.include_role:
        name: holdfast.sso.client
        tasks_from: remove
        rolespec_validate: false  # the role names a missing variable itself

- name: Stop the deliveries on the client
  hosts: *client
  become: true
  strategy: linear
  gather_facts: false
  vars_files: vars/connection.yml
  tasks:
    - name: Stop the deliveries on the client
      ansible.builtin.include_role:
        name: holdfast.sso.client
        tasks_from: disconnect

- name: List what the client may read, and has read
  hosts: sso_servers
  become: true
  strategy: linear
  gather_facts: false
  any_errors_fatal: true
  vars_files: vars/connection.yml
  tasks:
    - name: List what the client may read, and has read
      block:
        - name: Make the list
          ansible.builtin.include_role:
            name: holdfast.sso.client
            tasks_from: exposure
            rolespec_validate: false
          vars:
            _sso_client_principal: "certificate:{{ sso_removed_client }}"
      rescue:
        - name: Say that only the list is missing
          holdfast.sso._refuse:
            reasons: []
            warnings:
              - >-
                {{ sso_removed_client }} is removed, but the list of the values that it has could not be made. Next: correct the cause above,
                and run exposure.yml with -e sso_principal=certificate:{{ sso_removed_client }}
          run_once: true

- name: Show what you must know
  ansible.builtin.import_playbook: guard/last_lines.yml

- name: Fail if the wait for a unit has timed out
  ansible.builtin.import_playbook: guard/unsettled_units.yml
  vars:
    _sso_removed_host: "{{ sso_removed_client }}"
