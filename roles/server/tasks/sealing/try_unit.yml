---
# A setting that systemd cannot apply, such as a missing path or group of a token, would keep ssod from starting again.
- name: Check that systemd can start a unit with these settings
  ansible.builtin.command:
    argv: >-
      {{ ['systemd-run', '--wait', '--collect', '--uid=' ~ _sso_user, '--property=ProtectSystem=strict']
         + ['--property'] | product(_sso_tried_settings) | flatten + ['true'] }}
    expand_argument_vars: false
  changed_when: false
  failed_when: false  # the next task names the settings
  register: __sso_tried
  when: not ansible_check_mode

- name: Refuse settings with which ssod would not start
  holdfast.sso.refuse:
    heading: "systemd on {{ inventory_hostname }} cannot start a unit with {{ _sso_tried_settings | join(', ') }}"
    reasons: ["{{ __sso_tried.stderr }}", "ssod did not get these settings. See the journal of that unit, and correct the host or the inventory"]
  when: __sso_tried.rc | default(0) != 0
