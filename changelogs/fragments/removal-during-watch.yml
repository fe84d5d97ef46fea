---
bugfixes:
  - remove_client and remove_server - wait up to two minutes for a delivery that may still be reverted.
