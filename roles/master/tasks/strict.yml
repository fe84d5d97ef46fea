---
# Runs on all hosts of the environment, after the deliveries were read. Each server is asked itself, because the others know only a part of its state.
- name: Ask every host for its state
  holdfast.sso.server_info:
    may_be_down: true
    caller: "{{ sso_operator if 'sso_servers' in group_names else omit }}"
  become: true
  failed_when: false  # tasks/report.yml reports it, and only servers have an ssod
  register: __sso_health
  vars:
    _sso_host_is: optional

- name: Ask the master for the progress of a rotation
  holdfast.sso.master_secret_info:
    rotation: true
    caller: "{{ sso_operator }}"
  become: true
  failed_when: false  # tasks/report.yml reports it
  register: __sso_rotation_health
  when: __sso_health.server.mastership | default('') == 'active'

- name: Ask every member whether the cluster could fail over
  holdfast.sso._cluster_info:
  become: true
  register: __sso_cluster_health
  when: "'sso_cluster' in group_names and __sso_health.server is defined"
