---
bugfixes:
  - cluster - fence one member at a time. After two members rebooted together, one could be switched off while it fenced the other. The cluster then
    ran nothing for almost two minutes.
