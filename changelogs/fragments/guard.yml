---
bugfixes:
  - playbooks - fail, and name the likely cause, if the inventory has no host for the work, or if ``--tags`` leaves no task. All playbooks but
    ``site.yml`` also fail if ``--limit`` leaves no host for a necessary part of the work. Such runs used to end with exit code 0.
  - playbooks - name a missing or misspelt required variable before connecting to a host. If ``-i`` names ``hosts.yml`` alone, name its folder.
  - playbooks and lookups - refuse an ansible-core older than 2.19, and say how to get a newer one. With an older one, the lookups turned a secret
    that looks like JSON into a dictionary.
