---
bugfixes:
  - ssod - try to connect less often while the SSO database is lost. The attempts of all servers slowed down a PostgreSQL that was recovering.
