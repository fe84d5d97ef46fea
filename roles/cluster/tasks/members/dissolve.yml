---
# Runs on the members of the new cluster. Afterwards no host of the inventory knows the old one, so site.yml forms another, with a new key.
- name: Ask the members for the state of their cluster
  ansible.builtin.import_tasks: members/survey.yml

- name: Refuse to give up the old cluster, and list every reason
  holdfast.sso._cluster_plan:
    scope: rebuild
  run_once: true
  register: _sso_rebuild

- name: Refuse addresses that cannot work for the database
  ansible.builtin.include_role:
    name: holdfast.sso.database_cluster
    tasks_from: addresses
  when:
    - sso_topology == 'database_cluster' and 'sso_database' in group_names
    - groups['sso_database'] is subset(ansible_play_hosts)

- name: Show the changes of the members
  holdfast.sso._report:
    msg: "{{ _sso_rebuild.text }}"
  changed_when: ansible_check_mode and _sso_rebuild.survivors is truthy
  run_once: true

# The last member may still serve, with a quorum that a person has forced. So find these faults before it stops.
- name: Install Corosync, Pacemaker and the fence agents
  ansible.builtin.import_tasks: install.yml

- name: Refuse a member whose fence device does not answer
  ansible.builtin.import_tasks: fence_devices.yml
  when: __sso_cluster_packages.is_installed

- name: Refuse while the lost members could fence a survivor
  ansible.builtin.import_tasks: members/old_fencing.yml
  when:
    - __sso_cluster_packages.is_installed
    - not sso_server_is_gone | default(false) | bool

- name: Give up the old cluster
  when: inventory_hostname in _sso_rebuild.survivors and not ansible_check_mode
  block:
    - name: Stop the cluster
      ansible.builtin.import_tasks: members/stop.yml

    - name: Make this copy of the database the original
      ansible.builtin.include_role:
        name: holdfast.sso.database_cluster
        tasks_from: keep_copy
      vars:
        _sso_remaining: "{{ _sso_rebuild.survivors[inventory_hostname] }}"
      when: _sso_rebuild.survivors[inventory_hostname] is truthy

    - name: Note that the lost members may have certificates for the quorum device
      ansible.builtin.copy:
        content: ""
        dest: "{{ _sso_stray_certificate }}"
        mode: "0644"
      when: _sso_has_quorum_device

    # Without this note, site.yml would form the new cluster too, but would neither repair the database nor lock the lost members out.
    - name: Note that the rebuild has begun
      ansible.builtin.copy:
        content: "{{ _sso_lost_members | sort | join(',') }}"
        dest: /etc/corosync/holdfast-rebuild
        mode: "0644"

    - name: Forget the cluster
      ansible.builtin.import_tasks: members/forget.yml
