---
security_fixes:
  - ssod - ``application rollback`` to an earlier application with the same name gave the values of the present one to the people of the earlier one.
    It now deletes the present application first. The administrators of each application see only its own history.
  - ssod - an old value that was masked needs ``reveal``, even if its field has been added again without a mask.
    ``config rollback`` and ``undelete`` refuse to put such a value into an unmasked field.
bugfixes:
  - ssod - ``application rollback`` removes the grants to units that were made after the time, and names those that were changed or removed.
  - ssod - a rollback recognizes the user of a mapping in any spelling of a certificate's name.
  - ssod - ``import --replace``, ``application rollback`` and ``database repair`` work in short transactions, so a distant database no longer stops
    the master.
  - ssod - the OpenBao metadata of one configuration no longer reads all configurations of its application.
  - ssod - an import, or a change of an application or a role, no longer fails if the database is lost right after it was stored.
minor_changes:
  - ssod - the history names the fields that a change has removed, in the member ``removed``. ``ssoctl changes`` also lists changes of grants.
  - ssod - an application has at most 5,000 users and 5,000 administrators. A longer list that is stored keeps working, but cannot grow.
  - ssod - a write takes 5 round trips to PostgreSQL, and concurrent writes of configurations share them.
  - ssod - a rotation re-encrypts faster, and a batch of large values ends after 4 MB.
  - ssoctl - commands start faster.
