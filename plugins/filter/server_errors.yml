---
DOCUMENTATION:
  name: server_errors
  short_description: "Internal: list the reasons why a server cannot run with its variables"
  version_added: 0.2.0
  author:
    - Holdfast maintainers (!UNKNOWN)
  description:
    - Each error includes a solution.
  options:
    _input:
      description: The name of the host.
      type: str
      required: true
    groups:
      description: The groups of the inventory.
      type: dict
      required: true
    platform:
      description: The C(host.platform) of M(holdfast.sso.host_state).
      type: dict
      required: true
    address:
      description: The C(sso_address).
      type: str
      required: true
    listen:
      description: The C(sso_listen).
      type: str
      required: true
    topology:
      description: The C(sso_topology).
      type: str
    promotion:
      description: The C(sso_promotion).
      type: str
    engine:
      description: The C(sso_database_engine).
      type: str
    database_url:
      description: The C(sso_database_url).
      type: str
    page_listen:
      description: The C(sso_page_listen).
      type: str
    local_api_listen:
      description: The C(sso_local_api_listen).
      type: str
    sealing_provider:
      description: The C(sso_sealing_provider).
      type: str
    token_module:
      description: The C(sso_sealing_token_module).
      type: str
    token_label:
      description: The C(sso_sealing_token_label).
      type: str
    cache_max_age:
      description: The C(sso_sealed_cache_max_age).
      type: str
    offline_max_age:
      description: The C(sso_offline_max_age).
      type: str
    database_host:
      description: The address at which the server reaches PostgreSQL.
      type: str
    database_ansible_host:
      description: The C(ansible_host) of the database's host.
      type: str
    rclone_config:
      description: The configuration of rclone on the control node, if the server needs one.
      type: str

EXAMPLES: |
  - name: Check this server
    ansible.builtin.debug:
      msg: "{{ inventory_hostname | holdfast.sso.server_errors(groups=groups, platform=state.host.platform, address='m1:7443', listen='[::]:7443') }}"

RETURN:
  _value:
    description: One sentence for each error.
    type: list
    elements: str
