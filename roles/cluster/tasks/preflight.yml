---
- name: Refuse a distribution that cannot work
  ansible.builtin.include_role:
    name: holdfast.sso.server
    tasks_from: check/platform
  when: _sso_os is not defined  # site.yml has checked all hosts

# Prints a line for each of these: who wrote corosync.conf, the cluster's name, each member with its id, whether there are resources, and
# the difference between this host's clock and the control node's. The task is quick, so the difference is exact enough.
- name: Check whether this host is a member of a cluster
  ansible.builtin.shell: |
    conf={{ _sso_corosync_config }}
    if [ ! -e $conf ]; then echo config none
    elif grep -qxF '{{ _sso_corosync_marker }}' $conf; then
      echo config ours
      awk '$1 == "cluster_name:" { print "name", $2 } $1 == "name:" { name = $2 } $1 == "nodeid:" { print "node", name, $2 }' $conf
    else
      sum=$(md5sum <$conf)
      case $(dpkg-query --show --showformat '${Conffiles}' corosync 2>/dev/null) in
        *" $conf ${sum%% *}"*) echo config package ;;
        *) echo config other ;;
      esac
    fi
    if grep -qs -e '<primitive ' -e '<bundle ' /var/lib/pacemaker/cib/cib.xml; then echo resources; fi
    echo clock $(($(date +%s) - {{ now().timestamp() | int }}))
  register: __sso_found
  check_mode: false
  changed_when: false

- name: Refuse what cannot work, and list every reason
  holdfast.sso.refuse:
    reasons: >-
      {{ '_cluster.refusals.preflight_errors' | holdfast.sso._decide(
           members=_sso_members, quorum_devices=_sso_quorum_devices, reached=ansible_play_hosts, hostvars=hostvars, name=sso_cluster_name | string,
           token=sso_cluster_token | int, token_retransmits=_sso_token_retransmits, properties=sso_cluster_properties | holdfast.sso.as_dict,
           clock_tolerance=sso_cluster_clock_tolerance | int, config=_sso_corosync_config) }}
  run_once: true
