---
# The hosts are in the inventory of the test hosts. This file exists only so that Ansible loads group_vars/ beside it.
all: {}
