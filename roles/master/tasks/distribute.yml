---
- name: Refuse to continue until every server of this run has the master secret
  holdfast.sso.master_secret_distribution:
    servers: "{{ ansible_play_hosts | sort }}"
    timeout: "{{ sso_distribution_timeout }}"
    caller: "{{ _sso_master_operator }}"
  become: true
  delegate_to: "{{ _sso_current_master or inventory_hostname }}"  # Ansible needs a host even if it skips the task
  run_once: true
  # In check mode, servers that are not enrolled yet cannot be asked.
  when: not ansible_check_mode
