---
# The tests add this inventory.
sso_clients:
  children:
    web:
      vars:
        billing_port: 8080
        sso_deliveries:
          - template: "{{ _billing_templates }}/billing.conf.j2"
            dest: /etc/nginx/conf.d/billing.conf
            reload: nginx
          - template: "{{ _billing_templates }}/billing.json.j2"
            dest: /etc/billing/app.json
            owner: billing
            mode: "0640"
            validate: python3 -c 'import json, sys; sys.exit(json.load(open(sys.argv[1]))["password"].startswith("invalid"))' %s
          - {credential: db-password, value: billing/db/password, unit: billing.service, restart: billing.service, spread: 0s}
all:
  vars:
    _billing_templates: molecule/clients/templates
