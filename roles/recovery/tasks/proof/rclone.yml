---
- name: Find the files that belong to the configuration of rclone
  holdfast.sso._rclone_files:
    config: "{{ _sso_rclone_config }}"
    may_lack_files: true
  register: __sso_rclone_files

- name: Copy the configuration of rclone and its files to the host, into memory
  holdfast.sso._secret_copy:
    src: "{{ item }}"
    # With a slash at the end, the directory is made.
    dest: "{{ _sso_credentials_on_host }}/{{ 'rclone.conf' if item == _sso_rclone_config else 'rclone.d/' }}"
    owner: root
    lifetime: 600  # a longer download is not disturbed, because rclone reads these files when it starts
  loop: "{{ [_sso_rclone_config] + __sso_rclone_files.paths }}"
  changed_when: false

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
