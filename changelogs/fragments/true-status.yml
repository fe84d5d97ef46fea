---
minor_changes:
  - ssod - the status has the new fields C(next), C(promotion), C(standing), C(standbys) and C(servers_read_at). C(ssoctl status) says what
    to do.
  - server - in a cluster topology, plain servers also get C(managed_by = "cluster"), so that their messages point to the cluster.
bugfixes:
  - ssod - a slow or locked read of the list of servers no longer shows living servers as C(SILENT).
  - ssod - a lost master, a replaced master and a server that has stopped asking the master are no longer shown as attached.
  - ssoctl check-health - warn if no standby is fit, if no standby would take over, if the master does not confirm its mastership, or if SSO
    is disabled.
  - ssod - "not seen for" counts from the loss of the master, and not from its last answer.
  - ssod - the next step in refusals and on the status page fits the cause, such as an expired certificate or a wrong database password, and
    the topology. The page names C(crm_mon) instead of C(pcs).
  - ssod - the master can encrypt as soon as it has answered the verification of the first backup, also if its disk is slow.
  - ssod - a server whose state changes while it writes its report no longer leaves the older state in the database.
  - ssoctl selftest - do not say that decryption goes on if the server cannot decrypt.
  - monitoring - the texts of alerts and events no longer promise that every server can decrypt, or advise a promotion in every topology.
