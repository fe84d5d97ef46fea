---
# These steps come late, because a monitor of the previous agent may still have run when the agent was replaced.
- name: Install the command for the loss of one of two members, and remove the programs that our tool has replaced
  holdfast.sso._cluster_files:
    files:
      - path: "{{ _sso_database_tools }}/sso-database-pair"
        content: "{{ lookup('ansible.builtin.file', 'sso-database-pair', rstrip=false) }}"
        mode: "0755"
    absent: ["{{ _sso_database_tools }}/sso-database-rejoin", "{{ _sso_database_tools }}/sso-database-settings"]

# It would count after each reboot, and move the primary. But a primary without any score would be demoted.
- name: Remove the score from the cluster's configuration, as soon as the agent has set one in memory
  ansible.builtin.shell: |
    score() { /usr/sbin/crm_attribute --node {{ inventory_hostname | quote }} --name master-sso-database "$@" >/dev/null; }
    score --lifetime forever --query || exit 0
    score --lifetime reboot --query && score --lifetime forever --delete && echo removed
  register: __sso_stored_score
  until: __sso_stored_score is not failed
  retries: 30
  delay: 1
  changed_when: __sso_stored_score.stdout != ''
