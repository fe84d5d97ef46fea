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
      holdfast.sso._report:
        msg: "{{ _sso_final_report.text }}"
        heading: "{{ _sso_final_report.heading }}"
        errors: "{{ _sso_final_report.errors }}"
      vars:
        _sso_final_report: >-
          {{ '_reports.final.make_report' | holdfast.sso._decide(
               groups=groups, hosts=ansible_play_hosts_all, remaining=ansible_play_hosts, hostvars=hostvars,
               is_site=_sso_reports_site | default(false), is_strict=_sso_is_strict) }}
      run_once: true
