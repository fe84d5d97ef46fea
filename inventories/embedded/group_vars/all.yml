---
# The name of this environment. Give each environment its own, because its admin key is ~/.config/holdfast/NAME/admin.key.
sso_environment: embedded
