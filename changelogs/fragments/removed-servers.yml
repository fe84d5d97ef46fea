---
security_fixes:
  - >-
    A removed server went on giving values to programs on its host, and to clients that reached it, even after their rights had ended. It now
    gives no value and decrypts nothing as soon as it learns of its removal, also after a restart. If a removed server has kept running, read
    its audit log.
  - >-
    A withdrawn right worked for about 11 more seconds on a server whose link to the database was frozen.
  - >-
    ``remove_server.yml`` no longer stops at the rotation if another server is off. That server gets the new secret when it is back.
