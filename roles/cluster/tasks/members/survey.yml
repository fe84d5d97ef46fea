---
# One host asks for all, so the result is the same with --limit.
- name: Ask the members for the state of their cluster
  holdfast.sso._cluster_info: &survey
    may_be_down: true
    addresses: "{{ _sso_cluster_questions.addresses }}"
    ports: "{{ _sso_cluster_questions.ports }}"
    probed: "{{ _sso_lost_members | default([]) }}"
  delegate_to: "{{ item }}"
  loop: "{{ (_sso_members + _sso_also_asked | default([]) | select('in', groups['all']) | list) | unique }}"
  run_once: true
  timeout: "{{ '_ansible.login.task_timeout' | holdfast.sso._decide(host=item, hostvars=hostvars, at_least=90) }}"
  register: __sso_listed_members

- name: Ask the members that are not in group sso_cluster
  holdfast.sso._cluster_info: *survey
  delegate_to: "{{ item }}"
  loop: "{{ '_cluster.survey.find_unasked' | holdfast.sso._decide(results=__sso_listed_members.results, inventory=groups['all']) }}"
  run_once: true
  timeout: "{{ '_ansible.login.task_timeout' | holdfast.sso._decide(host=item, hostvars=hostvars, at_least=90) }}"
  register: __sso_unlisted_members
