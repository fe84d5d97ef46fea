---
# Runs on all servers. It checks whether the server sso_new_server can be added. It changes nothing but the firewall of that server.
- name: Refuse a play whose hosts do not run together
  holdfast.sso._require_lockstep:
  run_once: true

- name: Ask every server for its state
  ansible.builtin.import_tasks: state/ask_servers.yml
  vars:
    _sso_reads_revocations: true

- name: Refuse an addition that cannot work
  holdfast.sso._refuse:
    heading: the addition was refused, and nothing was changed
    reasons: >-
      {{ '_model.servers.addition_errors' | holdfast.sso._decide(host=sso_new_server | default('', true), groups=groups, looks=_sso_infos)
         + '_checks.environment.environment_errors' | holdfast.sso._decide(groups=groups, sources=ansible_inventory_sources | default([], true)) }}
  run_once: true

- name: Check the distributions and the ports
  when: inventory_hostname in _sso_servers_of_addition
  vars:
    _sso_servers_of_addition: "{{ _sso_summary.answering + [sso_new_server] }}"
  block:
    - name: Refuse a distribution that cannot work, and closed ports
      ansible.builtin.include_role:
        name: holdfast.sso.common
        tasks_from: platform
      vars:
        _sso_tests_ports: true
        _sso_running_servers: "{{ _sso_servers_of_addition }}"
        _sso_platform_heading: the addition was refused, and nothing was changed

    - name: Refuse a new machine under the name of an enrolled server
      holdfast.sso._refuse:
        heading: the addition was refused, and nothing was changed
        reasons: >-
          {{ '_checks.removed_servers.rebuilt_server_errors' | holdfast.sso._decide(
               states=_sso_infos.values() | list, servers={inventory_hostname: __sso_platform}) }}
      when: inventory_hostname == sso_new_server

    # Later plays have only the new server, so no other server could test its port.
    - name: Open the firewall of the new server
      ansible.builtin.include_tasks: install/firewall.yml
      when: hostvars[sso_new_server]._sso_host.opens_firewalld | default(false)

# A clone of a server has the same private key. Removing one of the two would also revoke the other's certificate.
- name: Record which private keys the new server cannot keep
  ansible.builtin.set_fact:
    sso_certificate_refused_keys: "{{ _sso_revoked + _sso_used_elsewhere }}"
  vars:
    _sso_revoked: "{{ hostvars[_sso_summary.asked].__sso_info.revocations | default([], true) | map(attribute='key') | list }}"
    _sso_used_elsewhere: >-
      {{ _sso_infos | dict2items | rejectattr('key', 'equalto', sso_new_server) | map(attribute='value.server.certificate.key', default='') | select | list }}
  when: inventory_hostname == sso_new_server
