---
# Remove everything that main.yml has added, and nothing else.
- name: Remove the master from the cluster
  holdfast.sso.cluster_configuration:
    xml: "{{ lookup('ansible.builtin.template', 'removal.xml.j2') }}"
    state: absent
    wait: "{{ sso_cluster_promotion_timeout }}"
  run_once: true
  delegate_to: "{{ inventory_hostname }}"

- name: Remove the resource agent
  ansible.builtin.import_tasks: remove_agent.yml

- name: Show the next steps
  holdfast.sso._report:
    msg: >-
      No server of {{ sso_environment }} is the master now: every server continues to decrypt, but none can encrypt. Set sso_topology to
      standby_promotion and name hosts in sso_master and sso_standbys, run site.yml, then promote_master.yml -e sso_new_master=HOST
  run_once: true
