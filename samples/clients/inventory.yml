---
# Makes the hosts of the group web clients. Their nginx gets the password of store_port_configuration.yml.
sso_clients:
  children:
    web:
      vars:
        sso_deliveries:
          - {template: samples/clients/orders.conf.j2, dest: /etc/nginx/conf.d/orders.conf, reload: nginx.service, check: nginx -t}
