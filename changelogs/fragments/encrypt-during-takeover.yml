---
minor_changes:
  - ssod - servers continue to encrypt while a takeover is due. With C(sso_promotion=automatic), they do so for C(sso_takeover_after) plus
    20 s, and in a cluster for 60 s. They report the loss as before, but C(ssod_can_encrypt) stays 1, and C(ssoctl check-health) gives a
    warning until encryption stops. With C(manual), a lost master still stops encryption.
