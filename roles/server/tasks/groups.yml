---
# Check this before a list of servers is written, because servers that are not in it are locked out.
- name: Refuse an inventory whose groups are incomplete
  holdfast.sso.refuse:
    heading: refused, and nothing was changed
    reasons: "{{ _sso_group_errors }}"
  run_once: true
