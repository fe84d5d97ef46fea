---
security_fixes:
  - ca, passphrase, program_certificate - refuse to choose between several vault passwords for a new secret file. The first one was used, such as
    the password of the vault id C(dev). If you ran the playbooks with several, check the first line of the secret files in C(sso_control_dir).
