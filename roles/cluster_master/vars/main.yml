---
_sso_agent_directory: /usr/lib/ocf/resource.d/holdfast
_sso_members: "{{ groups['sso_cluster'] | default([]) | sort }}"
_sso_check_program: /usr/local/lib/holdfast/sso-cluster-check
