---
- name: Create the scenario's hosts
  hosts: localhost
  connection: local
  gather_facts: false
  tags: always  # a scenario may choose tags for all its playbooks
  vars:
    ansible_python_interpreter: "{{ ansible_playbook_python }}"
    _scenario: "{{ lookup('ansible.builtin.file', lookup('ansible.builtin.env', 'MOLECULE_FILE')) | from_yaml }}"
    _run_directory: "{{ lookup('ansible.builtin.env', 'MOLECULE_EPHEMERAL_DIRECTORY') }}"
    _project_directory: "{{ playbook_dir | dirname | dirname }}"
  tasks:
    - name: Create the folder in which this checkout becomes a collection
      ansible.builtin.file:
        path: "{{ _project_directory }}/collections/ansible_collections/holdfast"
        state: directory
        mode: "0755"

    - name: Link this checkout as the collection holdfast.sso
      ansible.builtin.file:
        src: ../../..
        dest: "{{ _project_directory }}/collections/ansible_collections/holdfast/sso"
        state: link
      when: (_project_directory ~ '/collections/ansible_collections/holdfast/sso') is not ansible.builtin.link_exists

    - name: Write the list of platforms for testhosts
      ansible.builtin.copy:
        content: >-
          {{ {'hosts': _scenario.platforms, 'redfish': _scenario.driver.redfish | default(false),
              'names': _scenario.driver.names | default(false), 'team': _scenario.driver.team | default(false)} | to_nice_json }}
        dest: "{{ _run_directory }}/hosts.json"
        mode: "0644"

    - name: Start the hosts, and wait until they answer
      ansible.builtin.command:
        argv: >-
          {{ [_project_directory ~ '/scripts/testhosts', 'up', 'mol-' ~ _scenario.scenario.name, '--spec', _run_directory ~ '/hosts.json']
             + (['--inventory', _existing] if _existing else []) }}
      vars:
        _existing: "{{ lookup('ansible.builtin.env', 'HOLDFAST_INVENTORY') }}"
      register: __hosts
      changed_when: "'created=0 started=0' not in __hosts.stdout"

    - name: Let the search for leaks read the output of Molecule's playbooks
      ansible.builtin.file:
        src: "{{ _run_directory }}/ansible.log"
        dest: "{{ __hosts.stdout_lines[-1].removeprefix('inventory: ') | dirname }}/molecule.log"
        state: link
