---
bugfixes:
  - The built collection passes ``ansible-test sanity``.
