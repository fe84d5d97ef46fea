---
- name: Make the private key, on this host
  holdfast.sso._with_python:
    python: "{{ sso_certificate_python }}"
    module: community.crypto.openssl_privatekey
    args:
      path: "{{ _sso_certificate_key }}"
      type: ECC
      curve: secp256r1
      format: pkcs8
      owner: "{{ sso_certificate_owner }}"
      group: "{{ sso_certificate_group }}"
      mode: "{{ _sso_certificate_key_mode }}"
  register: __sso_key
  notify: sso certificate changed
  # Without the CA's key, the certificate cannot be replaced. So keep the host's key, even if it has another type.
  when: _sso_ca_key is file or (sso_certificate_directory ~ '/server.pem') not in __sso_found.stdout

- name: Make and sign the certificate
  # In check mode, a key that does not exist yet cannot sign a request.
  when: not (ansible_check_mode and __sso_key is changed)
  block:
    # The CA uses only the public key of the request. The next task sets everything else in the certificate.
    - name: Make the signing request
      holdfast.sso._with_python:
        python: "{{ sso_certificate_python }}"
        module: community.crypto.openssl_csr_pipe
        args:
          privatekey_path: "{{ _sso_certificate_key }}"
          common_name: "{{ inventory_hostname }}"
          use_common_name_for_san: false
      register: __sso_request
      changed_when: false

    # Only PostgreSQL's certificate is compared with an address that other hosts have in their ssod.toml.
    - name: Check who still uses the names that the certificate would lose
      holdfast.sso._names_in_use:
        names: "{{ __sso_signed.dropped_names }}"
        owns_certificate: "{{ _sso_name_user == inventory_hostname }}"
        may_be_down: true
      delegate_to: "{{ _sso_name_user }}"
      loop: "{{ ([inventory_hostname] + _sso_other_users) | unique if __sso_signed.dropped_names | default([]) else [] }}"
      loop_control:
        loop_var: _sso_name_user
        break_when: __sso_signed.dropped_names is subset(__sso_names_in_use.names | default(__sso_signed.dropped_names))
      vars:
        _sso_other_users: "{{ groups['sso_servers'] | default([]) if _sso_certificate_service == 'postgresql' else [] }}"
      register: __sso_names_in_use

    - name: Issue the certificate
      ansible.builtin.import_tasks: issue.yml
      vars:
        _sso_signing_request: "{{ __sso_request.csr }}"
        _sso_names_in_use: >-
          {{ '_pki.kept_names.collect_names_in_use' | holdfast.sso._decide(
               dropped=__sso_signed.dropped_names | default([]), results=__sso_names_in_use.results | default([])) }}

    # This comes first, so that the next run repeats it after an interruption.
    - name: Make the new key of a client its only valid one
      ansible.builtin.include_tasks: client_key.yml
      when: __sso_signed.key_change is defined

    - name: Install the certificate and the CA
      ansible.builtin.copy:
        content: "{{ item.content }}"
        dest: "{{ sso_certificate_directory }}/{{ item.name }}"
        owner: root
        group: root
        mode: "0644"
      loop: "{{ __sso_signed.install }}"
      loop_control:
        label: "{{ item.name }}"
      notify: sso certificate changed
