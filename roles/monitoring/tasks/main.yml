---
- name: Refuse a play whose hosts do not run together
  holdfast.sso._require_lockstep:
    allow_serial: true
  run_once: true

- name: Refuse what cannot work
  ansible.builtin.import_tasks: preflight.yml

- name: Install Prometheus and Alertmanager
  ansible.builtin.include_tasks: install.yml
  when: sso_monitoring_install | bool

- name: Configure the monitoring of the environment
  # Skip this in check mode on a clean host, where nothing is installed yet to compare with.
  when: not (ansible_check_mode and __sso_monitoring_before.stat.exists is false)
  block:
    - name: Configure the monitoring of the environment
      ansible.builtin.import_tasks: configure.yml

    - name: Run Prometheus and Alertmanager
      ansible.builtin.include_tasks: run.yml
      when: sso_monitoring_install | bool
