---
security_fixes:
  - ssod - keep keys out of swap and core dumps. C(ssod), its helper processes, and the commands of C(ssoctl) that handle keys lock their
    memory and cannot be dumped. The unit has C(MemorySwapMax=0) and C(LimitMEMLOCK=infinity).
minor_changes:
  - ssod - if keys can reach swap on a host, its status says so, C(ssoctl check-health) warns, and the metric C(ssod_memory_protected) is 0.
