---
- name: Choose the backup that has the missing secret
  ansible.builtin.import_tasks: restore/choose_backup.yml
  vars:
    _sso_wanted_key_id: "{{ _sso_promotion.missing_key_ids | first | default(_sso_promotion.key_id) }}"
