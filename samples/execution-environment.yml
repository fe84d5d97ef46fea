---
# An execution environment for AWX, with the collection and the wheels of ssod. docs/operations/awx.md says how to build it.
version: 3
images:
  base_image:
    name: quay.io/fedora/fedora:45
dependencies:
  python_interpreter:
    package_system: python3.15
    python_path: /usr/bin/python3.15
  ansible_core:
    package_pip: ansible-core>=2.22
  ansible_runner:
    package_pip: ansible-runner
  galaxy:
    collections:
      - {name: collection/holdfast-sso.tar.gz, type: file}
additional_build_files:
  - {src: holdfast-sso.tar.gz, dest: collection}
additional_build_steps:
  append_final:
    # With sso_wheelhouse_archive set to this file, jobs need no package index.
    - >-
      RUN $PYCMD /usr/share/ansible/collections/ansible_collections/holdfast/sso/roles/server/files/wheelhouse
      --cache /tmp/wheels --archive /usr/share/ssod-wheels.tar && rm -rf /tmp/wheels
