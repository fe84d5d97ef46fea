---
bugfixes:
  - ssod - a change that waited for a locked table could keep the master from confirming its mastership.
