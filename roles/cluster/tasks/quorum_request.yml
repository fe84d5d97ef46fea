---
# Each member makes its own key, which never leaves it. Requests and certificates are public.
- name: Make a key and a request for a certificate, on this member
  ansible.builtin.shell: |
    set -e
    umask 077
    mkdir -p {{ _sso_qdevice_database | dirname }}
    cat >{{ _sso_qdevice_database | dirname }}/qnetd-cacert.crt
    rm -rf {{ _sso_qdevice_database }}
    {
      /usr/sbin/corosync-qdevice-net-certutil -i -c {{ _sso_qdevice_database | dirname }}/qnetd-cacert.crt
      /usr/sbin/corosync-qdevice-net-certutil -r -n {{ sso_cluster_name }}
    } >&2
    base64 {{ _sso_qdevice_database }}/qdevice-net-node.crq
  args:
    stdin: "{{ __sso_quorum_ca.stdout }}"
  register: __sso_quorum_request
  changed_when: true

- name: Make the quorum device sign it
  ansible.builtin.shell: |
    set -e
    file=$(mktemp)
    trap 'rm -f "$file"' EXIT
    base64 --decode >"$file"
    corosync-qnetd-certutil -s -c "$file" -n {{ sso_cluster_name }} >&2
    base64 /etc/corosync/qnetd/nssdb/cluster-{{ sso_cluster_name }}.crt
  args:
    stdin: "{{ __sso_quorum_request.stdout | default('') }}"
  delegate_to: "{{ _sso_quorum_devices[0] }}"
  # Sign one request at a time, because the quorum device writes every certificate to the same file.
  throttle: 1
  register: __sso_quorum_signed
  changed_when: true

- name: Import the certificate
  ansible.builtin.shell: |
    set -e
    cd {{ _sso_qdevice_database }}
    base64 --decode >cluster.crt
    /usr/sbin/corosync-qdevice-net-certutil -M -c cluster.crt
    # Delete the .p12 file too. It contains this key for other members, but they have their own.
    rm -f qdevice-net-node.p12 qdevice-net-node.crq cluster.crt
    systemctl try-restart corosync-qdevice.service
  args:
    stdin: "{{ __sso_quorum_signed.stdout | default('') }}"
  changed_when: true
