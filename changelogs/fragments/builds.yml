---
minor_changes:
  - ssod - the version contains the id of the build, as in C(0.2.0+3f9a1c07b2de). The status, the metric C(ssod_info) and the new option
    C(ssoctl --version) show it.
bugfixes:
  - site.yml - install each build of C(ssod) into its own directory. An upgrade to another build with the same version overwrote the running
    installation, and C(ssod) could not restart until the upgrade was complete.
