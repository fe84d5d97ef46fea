---
- name: Check that every server has the master secret
  holdfast.sso.master_secret_distribution:
    timeout: "{{ sso_distribution_timeout }}"
    caller: "{{ _sso_candidate_operator }}"
  become: true
  delegate_to: "{{ _sso_candidate }}"
  run_once: true
  register: __sso_distribution
  failed_when: false  # the master is active already; the report shows servers that lag or do not answer
  changed_when: false
  when: not ansible_check_mode and _sso_promotion.key_id is truthy

- name: Record the time of the distribution
  ansible.builtin.import_tasks: record_step.yml
  vars:
    _sso_found: "{{ __sso_distribution.distribution }}"
    _sso_step: told the other servers
    _sso_step_result: >-
      {{ 'would be done' if ansible_check_mode
         else __sso_distribution.msg | default('there is no master secret') if __sso_distribution.distribution is not defined
         else _sso_found.servers | selectattr('key_id', 'equalto', _sso_found.key_id) | length ~ ' of ' ~ _sso_found.servers | length
              ~ ' hold the same key id' }}
