---
- name: Ask the standby, and refuse a promotion that cannot work
  holdfast.sso._promotion_plan:
    only_check: true
  become: true
  run_once: true
  delegate_to: "{{ _sso_candidate }}"

- name: Store the promotion, and notify people
  holdfast.sso._open_promotion:
    path: "{{ sso_event_directory | holdfast.sso.full_path }}/open-{{ _sso_environment_in_file }}-{{ sso_expected_epoch | int }}.txt"
    text: "{{ lookup('ansible.builtin.template', 'promotion_open.txt.j2') }}"
    lost_at: "{{ __sso_loss.lost_at }}"
    notify: "{{ sso_event_notify }}"
  run_once: true
