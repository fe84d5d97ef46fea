---
minor_changes:
  - master role - run fewer tasks, and print each reason of a refusal once.
  - site.yml - fetch the backup of the master secret again if the copy on the control node is altered.
bugfixes:
  - master role - do not warn that the directory for backups is missing in the first run.
  - master role - in check mode, do not announce a passphrase that was not made.
  - rotate_secret.yml - refuse if the file with the passphrase is lost, as the other playbooks do. It made a new passphrase without being asked.
