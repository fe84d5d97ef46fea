---
minor_changes:
  - server role - with ``sso_wheelhouse_archive``, the control node needs neither pip nor a package index. One command makes the archive on
    another machine.
  - server role - ssod is built with a locked version of setuptools, whose hash is checked.
