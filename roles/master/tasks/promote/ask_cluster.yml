---
- name: Ask the cluster for its state, its name of the candidate, and its time
  ansible.builtin.shell: |
    /usr/sbin/crm_mon --one-shot --output-as=xml && date --utc --date '+10 minutes' '+%Y-%m-%d %H:%M:%SZ' && /usr/sbin/crm_node --name
  register: __sso_cluster_state
  check_mode: false
  changed_when: false
  failed_when: false  # the refusal lists this together with all other reasons

- name: Ask the cluster what would prevent a move
  holdfast.sso._cluster_info:
  register: __sso_cluster_member
  when: _sso_candidate in groups['sso_cluster'] | default([])
