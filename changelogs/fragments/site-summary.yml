---
minor_changes:
  - site.yml - end with a summary of what to copy to a safe place, where the snapshots go, who is notified, and when the first certificate
    expires.
