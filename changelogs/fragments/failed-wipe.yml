---
bugfixes:
  - remove_server - wipes a server whose state directory is a mount point, and does not report a failed wipe as done.
