---
minor_changes:
  - ssoctl original decrypt - decrypts an export, so that you can correct what the import refuses.
bugfixes:
  - ssoctl original import - refuse values that it used to cut, and never change a value when it corrects the XML.
  - ssoctl original import - accept an XML document as a value in an export of the snap-in, and keep the line breaks of long values.
  - >-
    ssoctl original import, original_import - refuse placeholders such as ``$(Password)``. To store them, use ``--accept-placeholders`` or
    ``accept_placeholders``.
  - ssoctl original import - keep all configurations of a running server, also those with similar names and those beside settings of BTDF.
