---
- name: Let the cluster fence its members
  holdfast.sso._cluster_fencing:
    properties: "{{ _sso_properties | combine(sso_cluster_properties | holdfast.sso.as_dict) }}"
  run_once: true
  delegate_to: "{{ inventory_hostname }}"

- name: Wait until the cluster can fence each member from here
  holdfast.sso._cluster_check:
    part: fencing
  retries: 30
  delay: 1
  when: not ansible_check_mode
