---
bugfixes:
  - >-
    ssod - when a server makes room on its disk, it keeps the last snapshot from before a loss, even if it also has a snapshot of 0.2.0
    that is dated in the future.
