---
sso_certificate_source: files
sso_certificate_file: /etc/ssl/example/host.pem
sso_certificate_key_file: /etc/ssl/example/host.key
sso_certificate_ca_file: /etc/ssl/example/ca.pem
