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

    - name: Copy the configuration of rclone to the host, into memory
      holdfast.sso.secret_copy:
        src: "{{ _sso_rclone_config }}"
        dest: "{{ _sso_credentials_on_host }}/rclone.conf"
        owner: root
      vars:
        ansible_remote_tmp: "{{ _sso_memory }}"
      changed_when: false
      when: _sso_needs_rclone

    - name: Put rclone into the scratch place, if the host has none
      # Nothing may change before the snapshot is accepted, so the package is not installed, and the host's package lists stay as they are.
      ansible.builtin.shell: |
        set -eu
        ! command -v rclone || exit 0
        command -v apt-get || { echo 'this host needs rclone for this place: install it, for example from EPEL' >&2; exit 1; }
        install --directory --owner=_apt {{ _sso_scratch }}/rclone {{ _sso_scratch }}/rclone/lists
        cd {{ _sso_scratch }}/rclone
        set -- --quiet=2 --option=Dir::State::Lists="$PWD/lists" --option=Dir::Cache::pkgcache= --option=Dir::Cache::srcpkgcache=
        apt-get "$@" update
        apt-get "$@" download rclone
        dpkg-deb --extract rclone_*.deb .
      changed_when: false
      when: _sso_needs_rclone

    - name: Fetch the snapshot, and check it
      ansible.builtin.shell: >-
        PATH=$PATH:{{ _sso_scratch }}/rclone/usr/bin {{ _sso_prover }} snapshot fetch --json --output={{ _sso_scratch }}/fetched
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
        _sso_proof: "{{ {'missing': _sso_openers_next} if _sso_fetched else {'refused': __sso_snapshot_fetch.stderr} }}"
      when: _sso_fetched is falsy or _sso_openers_missing is truthy

    - name: Unpack the snapshot, and open its values
      ansible.builtin.include_tasks: proof/run.yml
      when: _sso_fetched is truthy and not _sso_openers_missing

    - name: Keep its files on the control node
      ansible.builtin.include_tasks: fetch_files.yml
      vars:
        _sso_carry: {host: "{{ inventory_hostname }}", from: "{{ _sso_scratch }}/unpacked", to: "{{ _sso_kept_in }}"}
      when: _sso_kept_in != '' and _sso_proof.proof is defined
  always:
    - name: Remove the scratch place and the keys
      ansible.builtin.import_tasks: proof/clean_up.yml
