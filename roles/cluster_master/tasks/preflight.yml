---
- name: Ask the cluster for its state and its name of this host
  ansible.builtin.shell: crm_mon --one-shot --output-as=xml && crm_node --name
  register: __sso_cluster
  check_mode: false
  changed_when: false
  # In check mode on clean hosts, the cluster does not exist yet.
  failed_when: __sso_cluster.rc | default(2) != 0 and not ansible_check_mode

- name: Refuse a cluster that cannot manage the master, and list every reason
  holdfast.sso.refuse:
    reasons: "{{ _sso_refusals }}"
  vars:
    _sso_refusals: >-
      {{ [{'holds': sso_cluster_address | default('', true) is match('^([0-9a-fA-F.:]+/[0-9]+)?$'),
           'else': 'sso_cluster_address is ' ~ sso_cluster_address | default('', true) ~ ': give it as ADDRESS/PREFIX, such as 192.0.2.41/24'},
          {'holds': _sso_has_quorum,
           'else': 'the cluster of ' ~ inventory_hostname ~ ' has no quorum, and decides nothing: bring its other members or its quorum device '
                   ~ 'back (corosync-quorumtool -s), then run this again'},
          {'holds': _sso_members is subset(_sso_members_online),
           'else': _sso_members | difference(_sso_members_online) | sort | join(', ') ~ ' is not online in the cluster of ' ~ inventory_hostname
                   ~ ': start Pacemaker there (systemctl start pacemaker), then run this again'},
          {'holds': not _sso_is_at_rest or _sso_is_carried,
           'else': 'the cluster starts nothing: it has maintenance-mode or stop-all-resources set. End that '
                   ~ '(crm_attribute --name maintenance-mode --delete), then run this again'},
          {'holds': not _sso_follows_database or __sso_cluster.stdout is search('<clone id="' ~ sso_cluster_database_resource ~ '"'),
           'else': 'the cluster has no clone ' ~ sso_cluster_database_resource ~ ' for the master to follow: name the promotable clone of '
                   ~ 'PostgreSQL in sso_cluster_database_resource'}]
         | rejectattr('holds') | map(attribute='else') | list }}
  when: _sso_is_formed

- name: Warn that this cluster fences nobody
  ansible.builtin.debug:
    msg: >-
      stonith-enabled is false in this cluster. A split can leave it with two databases, and then with two masters. Configure fencing, then
      set stonith-enabled to true
  run_once: true
  when: _sso_is_formed and __sso_cluster.stdout is search('stonith-enabled="false"')
