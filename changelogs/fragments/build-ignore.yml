---
minor_changes:
  - galaxy.yml - ``build_ignore`` names only the project's development files. Install from git, as the README shows. A build or an installation
    from a working tree also takes untracked files, such as an inventory.
