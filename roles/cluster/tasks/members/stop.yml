---
# Pacemaker stops first. It tells the others that it leaves, so they do not fence this host.
- name: Stop the cluster on the member, now and at boot  # noqa: risky-shell-pipe  the bars separate patterns
  ansible.builtin.shell: |
    for unit in pacemaker corosync-qdevice corosync; do
      case "$(systemctl is-enabled $unit.service 2>/dev/null) $(systemctl is-active $unit.service)" in
        enabled* | *" active" | *activating) echo $unit ;;
        *) continue ;;
      esac
      systemctl disable --quiet $unit.service && timeout 300 systemctl stop $unit.service ||
        { echo "$unit has not stopped: see journalctl -u $unit there, then run this again" >&2; exit 1; }
    done
  register: __sso_stopped_member
  changed_when: __sso_stopped_member.stdout != ''
