---
security_fixes:
  - ssod - a user who is removed from a group loses its rights within 5 s. A new child of the user's old shell kept them, and so did every old
    process after a restart of C(ssod). The same held for a changed primary group.
breaking_changes:
  - ssod - a group that only the calling process has counts only if the system unit of the process names it in C(Group=) or
    C(SupplementaryGroups=). Groups from C(newgrp), C(pam_group), C(setpriv), a setgid program or C(--group-add) of a container grant nothing.
    Before you upgrade, add such users to the group on the host, with C(usermod --append --groups GROUP USER).
  - ssod - the groups of a unit count only if C(dbus.service) runs and C(/proc) is mounted without C(hidepid=). On other hosts, install
    C(dbus) and remove that option before you upgrade, or add the unit's user to the group.
