---
# Runs on one host. It restores the dump _sso_proved_dump and checks that the backup _sso_proved_secret can decrypt it. Both files come from
# the control node. It writes the result to _sso_proof, and the caller decides whether to fail. The decrypted backup is only in
# the memory of processes in a systemd unit without network and swap. With _sso_kept_in, this directory of the control node gets the dump
# as a file of SQLite.
- name: Prove it in a scratch place
  block:
    - name: Make sure that there is a suitable ssod
      ansible.builtin.import_tasks: proof/prepare.yml

    - name: Copy the files to the scratch place
      ansible.builtin.copy:
        src: "{{ item.src }}"
        dest: "{{ _sso_scratch }}/{{ item.dest }}"
        owner: root
        group: root
        mode: "0600"
      loop:
        - {src: "{{ _sso_proved_dump }}", dest: dump}
        - {src: "{{ _sso_proved_secret }}", dest: secret.age}
      loop_control:
        label: "{{ item.dest }}"
      changed_when: false
      diff: false

    - name: Make the directory for the converted dump
      ansible.builtin.file:
        path: "{{ _sso_scratch }}/unpacked"
        state: directory
        owner: root
        mode: "0700"
      changed_when: false
      when: _sso_kept_in != ''

    - name: Restore the dump and open it with the backup
      ansible.builtin.import_tasks: proof/run.yml

    - name: Keep the converted dump on the control node
      ansible.builtin.include_tasks: fetch_files.yml
      vars:
        _sso_carry: {host: "{{ inventory_hostname }}", from: "{{ _sso_scratch }}/unpacked", to: "{{ _sso_kept_in }}"}
      when: _sso_kept_in != '' and _sso_proof.proof is defined
  always:
    - name: Remove the scratch place and the keys
      ansible.builtin.import_tasks: proof/clean_up.yml
