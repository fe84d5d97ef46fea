---
all:
  vars:
    sso_firewalld_zone: public
    sso_manage_selinux: true
