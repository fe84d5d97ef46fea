---
namespace: holdfast
name: sso
version: 0.6.0
readme: README.md
authors:
  - Holdfast maintainers
description: A highly available master secret server, and the SSO servers around it, for Linux
license:
  - GPL-3.0-or-later
tags:
  - security
  - infrastructure
  - linux
  - database
# Ansible's tools demand an address. The project has no public one, so this is a reserved example domain.
repository: https://example.org/holdfast.sso
# A build takes untracked files too, such as your inventory. So install and build from git: see CONTRIBUTING.md.
build_ignore:
  - .*
  - "*/.*"
  - "*.egg-info"
  - ansible.cfg
  - collections
  - daemon/benchmarks
  - daemon/build
  - daemon/ruff.toml
  - daemon/tests
  - extensions/molecule
  - molecule
  - pytest.ini
  - reports
  - requirements
  - ruff.toml
  - scripts
  - tests
