---
minor_changes:
  - ssod - requests need less CPU time. C(ssod) reads HTTP with httptools itself, and no longer installs uvicorn and click.
  - ssod - C(ssod_refusals_total) no longer counts a client that disconnects while it waits for a change, or while it sends a small body.
  - ssod - repeated headers of a request are joined. So a request with two different C(Content-Type) headers is refused.
