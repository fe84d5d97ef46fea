---
- name: Configure ssod, its unit and the rotation of its audit log
  ansible.builtin.template:
    src: "{{ item.src }}"
    dest: "{{ item.dest }}"
    owner: "{{ item.owner }}"
    group: "{{ item.group }}"
    mode: "{{ item.mode }}"
    validate: "{{ _sso_home ~ '/bin/ssoctl check %s' if item.src == 'ssod.toml.j2' else omit }}"
  loop: "{{ _sso_plan.files }}"
  loop_control:
    label: "{{ item.dest }}"
