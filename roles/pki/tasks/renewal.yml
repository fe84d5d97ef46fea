---
# The program imports the checks of the module certificate_files, so they keep their place in the collection.
- name: Install the program that checks and installs renewed certificates
  ansible.builtin.copy:
    src: "{{ item.key }}"
    dest: "{{ _sso_renewal_library }}/{{ item.value }}"
    owner: root
    group: root
    mode: "0644"
    directory_mode: "0755"
  loop: "{{ _sso_renewal_program | dict2items }}"
  loop_control:
    label: "{{ item.key | basename }}"

- name: Write the settings and the units of that program
  ansible.builtin.template:
    src: "renewal.{{ item.key }}.j2"
    dest: "{{ item.value }}"
    owner: root
    group: root
    mode: "0644"
  loop: "{{ _sso_renewal_files | dict2items }}"
  loop_control:
    label: "{{ item.value | basename }}"
  register: __sso_renewal_written

- name: Look for a renewed certificate every minute
  ansible.builtin.systemd_service:
    name: "{{ _sso_renewal_unit }}.timer"
    state: started
    enabled: true
    daemon_reload: true
  when: not (ansible_check_mode and __sso_renewal_written is changed)  # the unit may not exist yet
