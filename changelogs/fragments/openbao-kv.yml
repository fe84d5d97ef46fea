---
minor_changes:
  - OpenBao API - add transit's ``rewrap``, for one value and for a batch.
  - OpenBao API - name unknown parameters in ``warnings``.
bugfixes:
  - OpenBao API - support ``after``, ``limit``, ``scan`` and ``partial_failure_response_code``, so that a loop over the pages of a list ends.
  - >-
    OpenBao API - refuse ``help``, ``metadata_cas`` and ``metadata_cas_required`` instead of ignoring them, and ``list`` or ``scan`` on a
    path that has no list.
  - OpenBao API - report a wrong ``cas`` in the words that clients search for.
