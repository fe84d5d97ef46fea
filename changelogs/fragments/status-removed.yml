---
minor_changes:
  - ssod - ``server.removed`` in ``GET /v1/status`` says whether the server knows that it was removed from the environment.
