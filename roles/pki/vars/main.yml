---
# The role client replaces these, for a client from another inventory.
_sso_control_dir: "{{ sso_control_dir | holdfast.sso.full_path }}"
_sso_pki_dir: "{{ sso_pki_dir | holdfast.sso.full_path }}"
