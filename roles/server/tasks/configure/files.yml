---
- name: Try a new sealing before a working server gets it
  ansible.builtin.include_tasks: sealing/try_unit.yml
  vars:
    _sso_dropin: "{{ lookup('ansible.builtin.template', 'sealing.conf.j2') }}"
    _sso_tried_settings: "{{ _sso_dropin.splitlines() | select('contains', '=') }}"
  when: __sso_state.host.unit.is_active and _sso_dropin | hash('sha256') != __sso_state.host.files[_sso_sealing_dropin].sha256 | default('')

- name: Configure ssod, its unit and the rotation of its audit log
  ansible.builtin.template:
    src: "{{ item.src }}"
    dest: "{{ item.dest }}"
    owner: "{{ item.owner }}"
    group: "{{ item.group }}"
    mode: "{{ item.mode }}"
    validate: "{{ _sso_home ~ '/bin/python -I -m ssod.daemon.config_trial %s ' ~ _sso_config ~ ' ' ~ _sso_user if item.src == 'ssod.toml.j2' else omit }}"
  loop: "{{ _sso_plan.files }}"
  loop_control:
    label: "{{ item.dest }}"
