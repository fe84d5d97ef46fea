---
security_fixes:
  - >-
    With ansible-core 2.22, masked values, credentials, passphrases and the passwords of ``change_password.yml`` are hidden in all later output of a run,
    as vaulted values are. Values of fewer than four characters are not.
  - The examples and samples that store a secret have ``no_log``, because ``display_args_to_stdout`` can print the arguments of a task.
minor_changes:
  - import_variables.yml - also write the lines that replace the variables to ``sso_lines_file``, because ansible-core 2.22 can hide parts of printed lines.
  - ssod - use cryptography 51.
bugfixes:
  - application_config - with ansible-core 2.22, the values of fields that are not masked stay visible in the output.
