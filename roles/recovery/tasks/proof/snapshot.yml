---
# Runs on one host. It brings the snapshot _sso_opened_source to the scratch place, checks it, and proves that it opens. The results are
# __sso_snapshot_fetch and _sso_proof, and the caller decides whether to fail. With _sso_kept_in, the snapshot's files go to this directory of
# the control node.
- name: Open the snapshot in a scratch place
  vars:
    _sso_proved_engine: snapshot
    _sso_is_on_control_node: "{{ _sso_opened_source | holdfast.sso.full_path is file }}"
    _sso_source_here: "{{ _sso_scratch ~ '/given/' ~ _sso_opened_source | basename if _sso_is_on_control_node else _sso_opened_source }}"
    _sso_needs_rclone: "{{ not _sso_source_here.startswith('/') }}"
  block:
    - name: Make sure that there is a suitable ssod
      ansible.builtin.import_tasks: proof/prepare.yml

    - name: Make the directories for the snapshot
      ansible.builtin.file:
        path: "{{ item }}"
        state: directory
        owner: root
        mode: "0700"
      loop: "{{ [_sso_scratch ~ '/given', _sso_scratch ~ '/fetched'] + ([_sso_scratch ~ '/unpacked'] if _sso_kept_in else []) }}"
      changed_when: false

    - name: Copy the snapshot to the scratch place
      ansible.builtin.copy:
        src: "{{ _sso_opened_source | holdfast.sso.full_path }}"
        dest: "{{ _sso_source_here }}"
        owner: root
        mode: "0600"
      changed_when: false
      diff: false
      when: _sso_is_on_control_node

    - name: Let this host read the remotes of rclone
      ansible.builtin.include_tasks: proof/rclone.yml
      when: _sso_needs_rclone

    - name: Fetch the snapshot, and check it
      ansible.builtin.shell: >-
        PATH=$PATH:{{ _sso_scratch_rclone }} {{ _sso_prover }} snapshot fetch --json --output={{ _sso_scratch }}/fetched
        {{ '--rclone-config=' ~ _sso_credentials_on_host ~ '/rclone.conf' if _sso_needs_rclone else '' }}
        {{ '--environment-id=' ~ _sso_opened_environment | ansible.builtin.quote if _sso_opened_environment else '' }}
        -- {{ _sso_source_here | ansible.builtin.quote }}
      register: __sso_snapshot_fetch
      changed_when: false
      failed_when: false  # the caller evaluates the result

    - name: Record what opens the snapshot
      ansible.builtin.set_fact:
        _sso_secret_protection: "{{ _sso_fetched.protection }}"
      when: _sso_fetched is truthy and _sso_chooses_opener

    - name: Record why it cannot be opened
      ansible.builtin.set_fact:
        _sso_proof: "{{ {'missing': _sso_opener.error} if _sso_fetched else {'refused': __sso_snapshot_fetch.stderr} }}"
      when: _sso_fetched is falsy or _sso_opener.error != ''

    - name: Unpack the snapshot, and open its values
      ansible.builtin.include_tasks: proof/run.yml
      when: _sso_fetched is truthy and _sso_opener.error == ''

    - name: Keep its files on the control node
      ansible.builtin.include_tasks: fetch_files.yml
      vars:
        _sso_carry: {host: "{{ inventory_hostname }}", from: "{{ _sso_scratch }}/unpacked", to: "{{ _sso_kept_in }}"}
      when: _sso_kept_in != '' and _sso_proof.proof is defined
  always:
    - name: Remove the scratch place and the keys
      ansible.builtin.import_tasks: proof/clean_up.yml
