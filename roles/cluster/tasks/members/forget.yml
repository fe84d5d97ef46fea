---
# Pacemaker's files have the passwords of the fence devices. corosync.conf goes last, because it shows the next run that work is left.
- name: Delete the keys and the state of the cluster on the member
  ansible.builtin.shell: |
    set -e
    for place in {{ _sso_authkey }} {{ _sso_qdevice_database }} /var/lib/pacemaker/cib /var/lib/pacemaker/pengine; do
      [ ! -e $place ] || find $place -type f -exec shred --iterations=1 --remove=unlink {} +
    done
    rm -f {{ _sso_cluster_guard }} /etc/systemd/system/sso-cluster-guard.service /etc/systemd/system/corosync.service.d/holdfast.conf
    rm -f /etc/systemd/system/pacemaker.service.d/holdfast.conf /etc/corosync/holdfast-removed
    systemctl daemon-reload
    rm -f {{ _sso_corosync_config }}
    sync --file-system /etc /var/lib
  changed_when: true
