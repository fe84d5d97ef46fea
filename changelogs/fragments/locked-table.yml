---
bugfixes:
  - ssod - a change that waited for a locked table could keep the master from confirming its mastership.
  - ssod - while commits of the database were slow, polls could keep a promoted or restarted master from acting.
