---
# Runs on the servers after _sso_client_removed were removed, the results of the module server. Each may have been a client before, and
# that key has the same rights.
- name: Revoke the certificates that a removed server had as a client
  ansible.builtin.command:
    argv: [/usr/sbin/runuser, -u, "{{ hostvars[_sso_client_asked].sso_operator | default('root') }}", --,
           "{{ _sso_client_ssoctl }}", servers, revoke, --yes, "-"]
    stdin: "{{ item.value }}"
  loop: "{{ '_client.removal.find_former_certificates' | holdfast.sso._decide(removed=_sso_client_removed, pki_dir=_sso_client_directories.pki) | dict2items }}"
  loop_control:
    label: "{{ item.key }}"
  become: true
  delegate_to: "{{ _sso_client_asked }}"
  run_once: true
  changed_when: true
