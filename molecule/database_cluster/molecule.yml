---
# Three hosts that run PostgreSQL and the master under Pacemaker, and a plain SSO server. All run Debian 13 with Pacemaker 3.0.
# They are a team's hosts (tests/hosts/README.md), which know each other by name.
# Steps: extensions/molecule/config.yml lists them, the playbooks are in molecule/shared or beside this file, and the checks are in tests/.
driver:
  redfish: true
  team: true
  names: true
platforms:
  - {name: c1, release: trixie, layers: [postgresql, pacemaker, ssod], groups: [sso_cluster, sso_database], disk: 4096}
  - {name: c2, release: trixie, layers: [postgresql, pacemaker, ssod], groups: [sso_cluster, sso_database], disk: 4096}
  - {name: c3, release: trixie, layers: [postgresql, pacemaker, ssod], groups: [sso_cluster, sso_database], disk: 4096}
  - {name: s1, release: trixie, layers: [ssod], groups: [sso_servers]}
ansible:
  env:
    ANSIBLE_RUN_TAGS: sso
  playbooks:
    converge: ../shared/team.yml
  executor:
    args:
      ansible_playbook:
        - --inventory=${MOLECULE_PROJECT_DIRECTORY}/inventories/cluster/groups.yml
        - --inventory=${MOLECULE_PROJECT_DIRECTORY}/tests/hosts/inventory/hosts.yml
        - --inventory=${HOLDFAST_TESTHOSTS_STATE:-/var/lib/holdfast-testhosts}/mol-${MOLECULE_SCENARIO_NAME}/inventory.yml
