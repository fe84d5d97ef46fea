---
# One host asks for all, so the result is the same with --limit.
- name: Ask the hosts for the state of their cluster
  run_once: true
  delegate_to: "{{ item }}"
  vars:
    _sso_listed: "{{ (_sso_members + _sso_also_asked | default([])) | select('in', groups['all']) | unique(case_sensitive=true) }}"
  block:
    - name: Ask the members for the state of their cluster
      holdfast.sso._cluster_survey:
      loop: "{{ _sso_listed }}"
      register: __sso_listed_members

    - name: Ask the members that are not in group sso_cluster
      holdfast.sso._cluster_survey:
      loop: "{{ __sso_listed_members.results | map(attribute='named') | flatten | difference(_sso_listed) | sort }}"
      register: __sso_unlisted_members
