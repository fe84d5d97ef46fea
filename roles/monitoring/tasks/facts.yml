---
- name: Read the facts of the monitored hosts
  ansible.builtin.setup:
    gather_subset: ["!all", "!min", platform, network]
  loop: "{{ __sso_monitoring.unknown_hosts }}"
  delegate_to: "{{ item }}"
  delegate_facts: true
  ignore_unreachable: true
  ignore_errors: true  # noqa: ignore-errors  # the next task reports this, with an explanation
  timeout: "{{ __sso_monitoring.task_seconds }}"

- name: Refuse monitoring that cannot work, and find out what this host lacks
  holdfast.sso._monitoring:
    state: surveyed
  register: __sso_monitoring
