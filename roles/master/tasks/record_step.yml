---
- name: Record the time of this step
  ansible.builtin.set_fact:
    _sso_steps: >-
      {{ ([] if _sso_step == 'start' else _sso_steps | default([]))
         + [{'name': _sso_step, 'result': _sso_step_result | default(''), 'at': now().timestamp()}] }}
  run_once: true
