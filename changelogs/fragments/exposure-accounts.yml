---
bugfixes:
  - >-
    exposure.yml - do not call a stolen secret ``changed since`` after a switch to another account, such as a new ``access_key``, or another
    user in a connection string.
  - exposure.yml - the time grows linearly with the number of versions.
