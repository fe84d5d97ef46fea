---
# Each member makes its own key, which never leaves it. Requests and certificates are public. Check mode only checks whether the certificate
# is right.
- name: Read the certificate of the quorum device's CA
  ansible.builtin.command:
    argv: [certutil, -L, -d, /etc/corosync/qnetd/nssdb, -n, QNet CA, -a]
  delegate_to: "{{ _sso_quorum_devices[0] }}"
  run_once: true
  register: __sso_quorum_ca
  check_mode: false
  changed_when: false
  # In check mode, the quorum device may not be set up yet, and then has no CA.
  failed_when: __sso_quorum_ca.rc | default(2) != 0 and not ansible_check_mode

- name: Check whether this member has a certificate of that CA
  ansible.builtin.shell: |
    {
      certutil -L -d {{ _sso_qdevice_database }} -n 'QNet CA' -a &&
      certutil -V -u C -d {{ _sso_qdevice_database }} -n 'Cluster Cert' &&
      case $(certutil -L -d {{ _sso_qdevice_database }} -n 'Cluster Cert') in *'Subject: "CN={{ sso_cluster_name }}"'*) ;; *) false ;; esac
    } || echo none
  register: __sso_quorum_certificate
  check_mode: false
  changed_when: false

- name: Give this member a certificate for the quorum device
  when: __sso_quorum_certificate.stdout_lines[-1] == 'none' or not __sso_quorum_certificate.stdout.startswith(__sso_quorum_ca.stdout)
  block:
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
