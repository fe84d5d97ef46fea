---
# Runs on the servers after _sso_client_removed were removed, the results of the module server. Each may have been a client before, and
# that key has the same rights.
- name: Revoke the certificates that a removed server had as a client
  holdfast.sso._client_removal:
    step: revoke_former
    removed: "{{ _sso_client_removed }}"
  become: true
  delegate_to: "{{ _sso_client_asked }}"
  run_once: true
