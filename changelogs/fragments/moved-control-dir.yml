---
bugfixes:
  - pki role - if the CA is in C(sso_control_dir), leave a note in its default folder. The playbooks of commit 37b3534 stop at the note. Without
    it, they make a second CA and install it on all hosts.
