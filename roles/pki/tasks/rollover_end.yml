---
# At the step `drop`, the files of the new CA (ca-new) replace those of the old CA, including its key. The file that records the
# step is deleted only after this. As long as that file exists, the role issues certificates only with ca-new, and an interrupted run can be repeated.
- name: Give the new CA the name of the old one
  run_once: true
  block:
    # A host that took no part in the last runs, such as the one with Prometheus, may still trust the old CA. With former.pem, the role
    # recognizes such a host.
    - name: Keep the certificate of the old CA
      holdfast.sso._on_control_node:
        module: ansible.builtin.copy
        args:
          content: "{{ _sso_ca_former | unique | join(_sso_newline) }}\n"
          dest: "{{ _sso_pki_dir }}/former.pem"
          mode: "0644"
      vars:
        _sso_ca_former: >-
          {{ ([lookup('ansible.builtin.file', _sso_pki_dir ~ '/former.pem')] if (_sso_pki_dir ~ '/former.pem') is file else [])
             + [lookup('ansible.builtin.file', _sso_pki_dir ~ '/ca.pem')] }}
      when: _sso_ca_step == 'drop'

    - name: Put the new CA in the old one's place
      holdfast.sso._on_control_node:
        module: ansible.builtin.copy
        args:
          src: "{{ _sso_pki_dir }}/ca-new.{{ item }}"
          dest: "{{ _sso_pki_dir }}/ca.{{ item }}"
          remote_src: true
          mode: preserve
      diff: false  # one of them is a key
      loop: "{{ ['key', 'pem'] + (['crl'] if _sso_crl is file else []) }}"
      when: _sso_ca_step == 'drop'

    - name: End the replacement
      holdfast.sso._on_control_node:
        module: ansible.builtin.file
        args:
          path: "{{ _sso_ca_rollover_file }}"
          state: absent

    - name: Remove the files of ca-new
      holdfast.sso._on_control_node:
        module: ansible.builtin.file
        args:
          path: "{{ _sso_pki_dir }}/ca-new.{{ item }}"
          state: absent
      loop: [key, pem, crl]
