---
bugfixes:
  - ssod - a server that has not reached the database since its start refuses to decrypt. Its health, status and metrics now say so. Before, they
    said that it could decrypt.
  - monitoring - the alert C(SsoNoKeyring) also fires for this server, and its text names both causes.
