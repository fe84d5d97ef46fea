---
# A credential type for AWX, with which the lookups of holdfast.sso connect (docs/operations/awx.md).
name: Holdfast lookups
kind: cloud
inputs:
  fields:
    - {id: certificate, label: Certificate (client.pem), type: string, multiline: true}
    - {id: key, label: Key (client.key), type: string, multiline: true, secret: true}
    - {id: ca, label: CA (ca.pem), type: string, multiline: true}
  required: [certificate, key, ca]
injectors:
  file:
    template.certificate: "{{ certificate }}"
    template.key: "{{ key }}"
    template.ca: "{{ ca }}"
  # Extra variables win over those of the inventory, which may name the certificate of a laptop.
  extra_vars:
    sso_lookup_certificate: "{{ tower.filename.certificate }}"
    sso_lookup_key: "{{ tower.filename.key }}"
    sso_lookup_ca: "{{ tower.filename.ca }}"
