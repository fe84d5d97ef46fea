"""`ssoctl deliver`: keeps files and systemd credentials of one host current. It is a client of the API, and no part of ssod."""
