---
# Corosync, Pacemaker and fencing. The roles cluster_master and database_cluster add the resources, and refuse what cannot work for these.
# Before this role, site.yml refuses groups that do not fit sso_topology (plugins/plugin_utils/_checks/environment.py).
# The names below say what this role refuses, and plugins/plugin_utils/_cluster/refusals.py has the details.
- name: Refuse a distribution, groups, settings, fence parameters and clocks that cannot work, and hosts of another cluster
  ansible.builtin.include_tasks: preflight.yml
  when: _sso_is_planned is not defined

- name: Install Corosync, Pacemaker and the fence agents, and refuse an agent that no package has
  ansible.builtin.import_tasks: install.yml
  any_errors_fatal: true

- name: Form the cluster
  # Check mode has installed nothing on a clean host, and has changed no member.
  when:
    - __sso_cluster_packages.is_installed
    - not (ansible_check_mode and _sso_member_plan.steps)
  any_errors_fatal: true
  block:
    - name: Refuse a member whose fence device does not answer
      ansible.builtin.import_tasks: fence_devices.yml

    - name: Give the members the key with which they authenticate each other
      ansible.builtin.include_tasks: authkey.yml
      when: _sso_member_plan.key.differs

    - name: Configure Corosync
      ansible.builtin.import_tasks: configure.yml

    - name: Give the members a certificate for the quorum device
      ansible.builtin.include_tasks: quorum_certificate.yml
      when: _sso_has_quorum_device

    - name: Run the cluster, and refuse it without all members, a quorum, the vote of its quorum device, or fencing
      ansible.builtin.import_tasks: run.yml
