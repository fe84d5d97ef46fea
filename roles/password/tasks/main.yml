---
# The actions set _sso_password. plugins/plugin_utils/_store/password_progress.py explains its fields.
- name: Refuse what cannot work
  holdfast.sso._password_progress:
    step: begin

- name: Choose an SSO server
  ansible.builtin.import_tasks: choose_server.yml

- name: Check the change, and name the readers that this run cannot ask
  holdfast.sso._password_step:
    step: plan
  become: true
  delegate_to: "{{ _sso_password_server }}"

- name: Change the password
  when: _sso_password.is_due
  block:
    - name: Change the password in the target and in Holdfast
      ansible.builtin.include_tasks: change.yml
  always:
    - name: Forget the values
      holdfast.sso._password_progress:
        step: forget

- name: Wait up to two minutes until the files and their units have the new value
  ansible.builtin.include_tasks: ask_readers.yml
  vars: {_sso_password_question: delivered}
  when: _sso_password.confirms_deliveries

- name: Show the result
  holdfast.sso._report:
    msg: "{{ _sso_password.summary }}"
