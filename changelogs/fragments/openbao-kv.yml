---
minor_changes:
  - >-
    OpenBao API - read old versions with ``?version=``, list them in the metadata, and support ``delete``, ``undelete``, ``destroy`` and
    ``bao kv rollback``. ``bao kv delete`` can be undone. As in OpenBao, a deleted secret stays in the list, and counts for ``cas``.
  - OpenBao API - add transit's ``rewrap``, for one value and for a batch.
  - OpenBao API - name unknown parameters in ``warnings``.
bugfixes:
  - OpenBao API - support ``after``, ``limit``, ``scan`` and ``partial_failure_response_code``, so that a loop over the pages of a list ends.
  - >-
    OpenBao API - refuse ``help``, ``metadata_cas`` and ``metadata_cas_required`` instead of ignoring them, and ``list`` or ``scan`` on a
    path that has no list.
  - OpenBao API - answer each write with its own version, and make a new version for every write with ``cas``.
  - OpenBao API - report a wrong ``cas`` in the words that clients search for.
