---
minor_changes:
  - >-
    docs - the pages are now in the folders ``guide``, ``operations``, ``reference`` and ``internals``, and ``docs/README.md`` lists them.
    Some pages have a new name, or are part of another page. Messages name the new paths. The pages in ``docs/runbooks`` have not moved, so
    the links in alerts keep working.
