---
# The control node's files of a test environment are beside its ssh key, and are removed with it.
sso_environment: "{{ ansible_ssh_private_key_file | dirname | basename }}"
sso_admin_key_file: "{{ ansible_ssh_private_key_file | dirname }}/control/admin.key"
sso_pki_dir: "{{ ansible_ssh_private_key_file | dirname }}/control/pki"
sso_backup_dir: "{{ ansible_ssh_private_key_file | dirname }}/control/backup"

# The user who logs in is the operator. The scenarios' tests act as root.
sso_operator: "{{ ansible_user }}"
sso_administrators: "{{ ['group:sso-admins'] + ([] if ansible_user == 'root' else ['user:root']) }}"

# Scenarios that test automatic takeovers change this.
sso_promotion: manual

# The status page does no harm, and the scenario `default` tests it.
sso_page_listen: 127.0.0.1:7480
sso_local_api_listen: 127.0.0.1:8200

# If the environment has a management controller, it fences the hosts. Otherwise these variables are empty.
sso_fence_agent: "{{ 'fence_redfish' if testhosts_redfish is defined else '' }}"
sso_fence_parameters: "{{ _testhosts_fence_parameters if testhosts_redfish is defined else {} }}"
sso_cluster_address: "{{ testhosts_floating[0] if testhosts_redfish is defined else '' }}"
sso_database_address: "{{ testhosts_floating[1] if testhosts_redfish is defined else '' }}"
_testhosts_fence_parameters:
  ip: "{{ testhosts_redfish.address }}"
  ipport: "{{ testhosts_redfish.port }}"
  username: "{{ testhosts_redfish.username }}"
  password: "{{ testhosts_redfish.password }}"
  ssl_secure: "1"
  systems_uri: "{{ testhosts_redfish.system }}"
# All hosts see the load of the same machine. With the usual threshold, Pacemaker would delay their actions.
sso_cluster_properties: {load-threshold: "10000%"}
