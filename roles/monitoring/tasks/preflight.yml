---
- name: Refuse a distribution that cannot work
  ansible.builtin.include_role:
    name: holdfast.sso.common
    tasks_from: platform
  when: _sso_os is not defined  # site.yml has checked all hosts

- name: Refuse monitoring that cannot work, and find out what this host lacks
  holdfast.sso._monitoring:
    state: surveyed
    may_lack_facts: true
  register: __sso_monitoring

# With --limit, no earlier play has read the facts of the other hosts.
- name: Read the addresses that the inventory takes from facts
  ansible.builtin.include_tasks: facts.yml
  when: __sso_monitoring.unknown_hosts is truthy
