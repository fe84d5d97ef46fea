---
# The name of this environment. The control node keeps the CA and the backups of each environment under its name.
sso_environment: embedded
