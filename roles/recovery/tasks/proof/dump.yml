---
# Runs on one host. It restores the dump _sso_proved_dump and checks that the backup _sso_proved_secret can decrypt it. Both files come from
# the control node. It writes the result to _sso_proof, and the caller decides whether to fail. The decrypted backup is only in
# the memory of processes in a systemd unit without network and swap.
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

    - name: Restore the dump and open it with the backup
      ansible.builtin.import_tasks: proof/run.yml
  always:
    - name: Remove the scratch place and the keys
      ansible.builtin.import_tasks: proof/clean_up.yml
