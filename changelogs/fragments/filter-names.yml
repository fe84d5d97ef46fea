---
minor_changes:
  - >-
    The filters that the roles use have new names. ``*_faults`` is ``*_errors``, ``ca_goes_on`` is ``ca_step_is_due``, ``master_acts`` is
    ``master_is_active``, ``lost_master`` is ``failover_plan``, and ``fence_question`` is ``fence_status_input``. The old names still work.
