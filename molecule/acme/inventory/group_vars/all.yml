---
sso_certificate_source: files
sso_certificate_file: /etc/letsencrypt/live/host/fullchain.pem
sso_certificate_key_file: /etc/letsencrypt/live/host/privkey.pem
sso_certificate_ca_file: /etc/ssl/pebble-root.pem
