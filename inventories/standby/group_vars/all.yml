---
# The name of this environment. Give each environment its own, because its admin key is ~/.config/holdfast/NAME/admin.key.
sso_environment: standby

# A standby takes over from a lost master by itself. With "manual", you run promote_master.yml.
sso_promotion: automatic
