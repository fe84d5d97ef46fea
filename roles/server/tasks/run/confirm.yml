---
# This follows the enrolments, which announce new addresses.
# The master is attached to itself, even if its new settings cut it off from the others.
- name: Wait until every server reaches the master again
  holdfast.sso.server_info:
    caller: "{{ sso_operator }}"
  become: true
  register: __sso_attached
  until: __sso_attached.server.state | default('') == 'attached'
  retries: 60
  delay: 1
  failed_when: false  # the next task reports it
  when: _sso_outdated is truthy and __sso_state.server.state | default('') == 'attached' and not ansible_check_mode

- name: Fail if the restarts have cut a server off
  holdfast.sso.refuse:
    heading: "{{ inventory_hostname }} reached the master before the restarts, and no longer does"
    reasons:
      - "{{ __sso_attached.server.sentence | default(__sso_attached.msg) }}"
      - "next: check sso_address, sso_listen and the firewall of the master, and run this again"
  when: __sso_attached is not skipped and __sso_attached.server.state | default('') != 'attached'
