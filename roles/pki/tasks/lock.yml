---
- name: Refuse to continue while another run changes the environment
  holdfast.sso._environment_lock:
    control_dir: "{{ _sso_control_dir }}"
    pki_dir: "{{ _sso_pki_dir }}"
  run_once: true
