---
bugfixes:
  - ssod.client - after a timeout, C(Unreachable) names the time limit. C(AsyncClient) gave an empty reason.
