---
# plugins/plugin_utils/_server/plan.py decides.
- name: Decide what ssod needs to run with this configuration
  ansible.builtin.set_fact:
    _sso_plan: >-
      {{ '_server.plan.server_plan' | holdfast.sso._decide(
           state=__sso_state,
           installation=_sso_installation, files=_sso_all_files, contents=query('ansible.builtin.template', *_sso_all_files | map(attribute='src')),
           enrolment=none if _sso_awaits_restore else _sso_enrolment, sealing_provider=sso_sealing_provider, sealing_files=_sso_sealing_wanted,
           old_sealing_files=_sso_sealing_previous, has_snapshot_work=(_sso_own_places + _sso_snapshot_leftovers) | length > 0,
           lists_keys=_sso_lists_server_keys, keeps_certificate=__sso_signed.complete | default(false), is_added=_sso_is_added,
           check_mode=ansible_check_mode, only_files=_sso_restores_database) }}
  vars:
    _sso_enrolment: {name: "{{ inventory_hostname }}", address: "{{ sso_address }}", may_become_master: "{{ _sso_may_become_master }}"}
