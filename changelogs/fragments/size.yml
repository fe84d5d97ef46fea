---
bugfixes:
  - ssod - ``mapping load``, ``import``, ``application delete``, ``undelete``, ``rollback``, ``rights adopt`` and a migration end on a host with
    little CPU time. They failed there, and blamed the database or the disk. A large write also keeps other writers waiting for less time.
  - ssoctl - ``import`` reads an export that has a configuration of up to 70 MiB. ``export`` refuses a larger one, instead of writing a file that
    cannot be imported.
  - ssod - after an interrupted deletion, the error, the status and ``ssoctl application show`` say that the application is partly deleted.
    The module ``server_info`` returns that as ``unfinished_deletions``.
  - ssod - an open status page no longer makes an idle server log in to PostgreSQL again and again.
  - ssod - a server's memory no longer creeps up when connections to the database are cut.
minor_changes:
  - ssod - all values of a configuration can have 16 MiB together, as one request can. A larger configuration stays readable, and can be
    changed as long as it does not grow.
  - ssoctl - ``mapping load`` needs about twice the CPU time, mostly to keep the records with which a server notices a database that has gone back.
