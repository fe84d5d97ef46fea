---
security_fixes:
  - >-
    ssod - encrypt a backup again if age chose a low work factor for the passphrase because the machine was busy. To check an existing backup,
    see ``docs/reference/formats.md``.
