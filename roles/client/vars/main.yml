---
# The caller of an entry point may set these two. Without a server that reaches the SSO database, the action refuses before it connects.
_sso_client_asked: "{{ _sso_summary.asked or inventory_hostname }}"
_sso_client_principal: "{{ sso_principal }}"

# In check mode, the host may lack the ssoctl that would check its deliveries.
_sso_client_is_predicted: >-
  {{ ansible_check_mode and (not _sso_client.is_set_up or _sso_install.home is defined and _sso_install.home | basename not in _sso_client.found.builds) }}
