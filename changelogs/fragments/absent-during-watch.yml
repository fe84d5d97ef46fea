---
bugfixes:
  - delivery - waits up to two minutes for the unit of a pending delivery before it removes that delivery.
