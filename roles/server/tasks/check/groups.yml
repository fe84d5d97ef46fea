---
# Check this before a list of servers is written, because servers that are not in it are locked out.
- name: Refuse an inventory whose groups are incomplete
  holdfast.sso._refuse:
    reasons: "{{ '_checks.environment.environment_errors' | holdfast.sso._decide(groups=groups, sources=ansible_inventory_sources | default([], true)) }}"
  run_once: true
