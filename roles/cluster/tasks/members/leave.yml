---
# Runs on a host that the cluster has dropped. The data of PostgreSQL stays.
- name: Stop the cluster
  ansible.builtin.import_tasks: members/stop.yml

- name: Remove the agent for the master
  ansible.builtin.include_role:
    name: holdfast.sso.cluster_master
    tasks_from: remove_agent

# Its certificate is valid for the floating address of the database.
- name: Delete the key of PostgreSQL on the member
  ansible.builtin.shell:
    cmd: "{ [ ! -e /etc/postgresql/tls/server.key ] || shred --remove /etc/postgresql/tls/server.key; } && rm /etc/holdfast/sso-database.json"
    removes: /etc/holdfast/sso-database.json

# It has the passwords of the fence devices. The journal keeps Pacemaker's notices and errors.
- name: Delete the detailed log of Pacemaker on the member
  ansible.builtin.command:
    argv: [find, /var/log/pacemaker, -type, f, -exec, shred, --iterations=1, --remove=unlink, "{}", +]
    removes: /var/log/pacemaker/*.log*

- name: Forget the cluster
  ansible.builtin.import_tasks: members/forget.yml
