---
# Runs on all hosts of the environment. Earlier plays have recorded the parts of the report as facts.
- name: Report
  vars:
    # A restore and a rebuild run site.yml as one of their steps, which sso_strict must not stop. The first host decides for all.
    _sso_is_strict: >-
      {{ not _sso_leaves_clients_out | default(false)
         and (sso_strict | default(false) | bool or hostvars[ansible_play_hosts_all | first].sso_strict | default(false) | bool) }}
  block:
    - name: With sso_strict, ask every host again
      ansible.builtin.include_tasks: strict.yml
      when: _sso_is_strict

    - name: Show the state of the environment
      holdfast.sso._final_report:
        is_site: "{{ _sso_reports_site | default(false) }}"
        is_strict: "{{ _sso_is_strict }}"
      run_once: true
