---
# The name of this environment. The control node keeps the CA and the backups of each environment under its name.
sso_environment: standby

# A standby takes over from a lost master by itself. With "manual", you run promote_master.yml.
sso_promotion: automatic
