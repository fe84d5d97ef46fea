---
- name: Adopt the rows that are not signed, or only list them
  holdfast.sso.rights_adoption:
    servers: "{{ groups['sso_servers'] }}"
    caller: "{{ hostvars[_sso_signer].sso_operator | default(sso_operator) }}"
  become: true
  delegate_to: "{{ _sso_signer }}"
  vars:
    _sso_signer: "{{ _sso_rights_plan.signer }}"
  run_once: true
  check_mode: "{{ ansible_check_mode or not _sso_rights_plan.adopts }}"
  diff: false  # the next task shows the rows
  register: __sso_adoption
  changed_when: _sso_rights_plan.adopts and __sso_adoption is changed

- name: Show the rows that were not signed
  holdfast.sso._report:
    msg: "{{ [_sso_heading] + __sso_adoption.adoption.lines }}"
  vars:
    _sso_heading: >-
      {{ ('these rights would be adopted' if ansible_check_mode else 'these rights were adopted') ~ '. Check them, and withdraw what you did not grant'
         if _sso_rights_plan.adopts else
         'these rows have no valid signature, and were not adopted. Delete what you did not grant. To adopt the rest, run this again with'
         ~ ' -e sso_adopt_rights=true' }}
  run_once: true
  # Switching the check on would take these rights away from programs that may need them.
  failed_when: _sso_rights_plan.switches_on and not _sso_rights_plan.adopts
  when: __sso_adoption.adoption.lines | length > 0

# If the run ends between the next tasks, the next run reloads ssod.
- name: Switch the check of rights on
  when: _sso_rights_check == 'off'
  block:
    - name: Switch the check of rights on in ssod.toml
      ansible.builtin.template:
        src: "{{ _sso_config_file.src }}"
        dest: "{{ _sso_config_file.dest }}"
        owner: root
        group: "{{ _sso_config_file.group }}"
        mode: "{{ _sso_config_file.mode }}"
        validate: "{{ _sso_home }}/bin/ssoctl check %s"
      vars:
        _sso_config_file: "{{ _sso_files | first }}"
        _sso_writes_check: true

    - name: Make ssod check rights
      ansible.builtin.systemd_service:
        name: ssod.service
        state: reloaded

    - name: Wait until ssod checks rights
      holdfast.sso.server_info:
        caller: "{{ sso_operator }}"
      become: true
      register: __sso_checking
      until: __sso_checking.rights.checked | default(false)
      retries: 20
      delay: 1
      when: not ansible_check_mode
