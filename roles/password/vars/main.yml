---
_sso_password_server: "{{ __sso_password_servers.results[-1]._sso_password_host }}"
