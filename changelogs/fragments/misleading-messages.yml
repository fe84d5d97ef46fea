---
bugfixes:
  - ssoctl original - say so if a file is cut off, instead of blaming its type, its password or its key.
  - ssod - a standby that has just been enrolled is no longer shown as ``not enrolled`` or without a keyring for some seconds.
