---
# The oldest playbooks do not know sso_control_dir. If they find no CA in the default folder, they make one and give it to every host. They
# stop if they find a file ca.pem without a key.
- name: Leave a note in the default folder that stops playbooks which would make a second CA there
  delegate_to: localhost
  run_once: true
  vars:
    ansible_connection: local
    ansible_python_interpreter: "{{ ansible_playbook_python }}"
    ansible_become: false
  block:
    - name: Make the default folder of the CA
      ansible.builtin.file:
        path: "{{ _sso_default_pki_dir }}"
        state: directory
        mode: "0700"
      register: __sso_default_folder
      failed_when: false  # if it cannot be made, other playbooks cannot make a CA in it either

    - name: Write the note that says where the CA is
      ansible.builtin.copy:
        content: |
          This is no certificate. The CA of this environment is in {{ _sso_pki_dir }}
          This file stops playbooks that would make a second CA here. See docs/operations/control-node.md of the collection holdfast.sso.
        dest: "{{ _sso_default_pki_dir }}/ca.pem"
        mode: "0644"
        force: false
      when: __sso_default_folder.msg is not defined
