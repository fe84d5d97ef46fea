---
# The name of this environment. The control node keeps the CA and the backups of each environment under its name.
sso_environment: embedded

# Use the Python that Ansible finds on each host, without a warning.
ansible_python_interpreter: auto_silent
