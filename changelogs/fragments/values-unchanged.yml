---
minor_changes:
  - ssoctl config put - ``--file FIELD=PATH`` stores a text file byte for byte.
  - application_config, credential_mapping - warn of an SSH key that has lost its last line end.
bugfixes:
  - >-
    ssoctl config put --ask - store a value of several lines byte for byte. Refuse binary input and an empty pipe. If you have piped an SSH
    key into it, store the key again.
  - ssoctl config put --ask, ssoctl mapping put --ask - refuse pasted text that the terminal would cut.
  - ssoctl mapping load - accept CSV cells as long as a value, keep the end of a quoted cell, and accept every character that JSON allows.
  - ssoctl import, ssoctl mapping load - refuse YAML that would lose a ``!`` or an unusual line break.
  - ssoctl import - refuse a file that begins with ``*`` without a traceback.
  - docs/reference/api.md - names have at most 128 characters, not 256.
