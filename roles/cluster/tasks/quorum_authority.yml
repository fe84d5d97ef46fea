---
# A former member could get the vote of the quorum device, or keep it from voting. The device knows no revocations, so it gets a new CA.
# All members are online now, so they keep their quorum meanwhile.
- name: Give the quorum device a new CA, unless other clusters use it
  ansible.builtin.shell: |
    set -e
    cd /etc/corosync/qnetd
    others=$(find nssdb -name 'cluster-*.crt' ! -name 'cluster-{{ sso_cluster_name }}.crt')
    [ -z "$others" ] || { echo shared; exit; }
    rm -rf nssdb.old
    mv nssdb nssdb.old
    corosync-qnetd-certutil -i -G >&2 || { rm -rf nssdb; mv nssdb.old nssdb; exit 1; }
    for name in . cert9.db key4.db pkcs11.txt pwdfile.txt; do
      chown --reference nssdb.old/$name nssdb/$name
      chmod --reference nssdb.old/$name nssdb/$name
    done
    systemctl restart corosync-qnetd.service
    rm -r nssdb.old
  delegate_to: "{{ _sso_quorum_devices[0] }}"
  run_once: true
  register: __sso_new_authority
  changed_when: __sso_new_authority.stdout != 'shared'

- name: Warn that a shared quorum device still accepts the former member
  holdfast.sso._refuse:
    reasons: []
    warnings: ["other clusters use {{ _sso_quorum_devices[0] }}, so it keeps its CA and still accepts the removed member: erase that member's disk"]
  run_once: true
  when: __sso_new_authority is not changed

- name: Remove the note of the former member's certificate
  ansible.builtin.file:
    path: "{{ _sso_stray_certificate }}"
    state: absent

- name: Give the members certificates of the new CA
  ansible.builtin.import_tasks: quorum_certificate.yml
