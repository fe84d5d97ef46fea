---
# How every play connects to its hosts.
ansible_ssh_pipelining: "{{ ansible_facts.sso_pipelining | default(true) }}"

# A task sets _sso_host_is if it can do without its host:
#   needed    the user's timeout, and at least 30 s
#   wanted    the user's timeout
#   optional  3 s. This is the default for a host that has not answered earlier in the run
# With the actions that ask a host first, such as server_info, a shorter limit is only for the TCP connection (plugin_utils/_ansible/login.py).
ansible_ssh_timeout: >-
  {{ _sso_host_is | default('optional' if __sso_info.unreachable is defined else 'needed')
     | holdfast.sso._ssh_timeout(host=inventory_hostname, short_name=inventory_hostname_short, hostvars=hostvars) }}
