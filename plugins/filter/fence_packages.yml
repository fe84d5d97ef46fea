---
DOCUMENTATION:
  name: fence_packages
  author: Holdfast maintainers (!UNKNOWN)
  version_added: 0.1.0
  short_description: "Internal: list the Debian packages of fence agents"
  description:
    - Returns the packages of the agents, and of the programs and libraries that they use.
    - The role P(holdfast.sso.cluster#role) uses it.
  positional: release
  options:
    _input:
      description: Names of fence agents.
      type: list
      elements: str
      required: true
    release:
      description: Major version of Debian, at least 12.
      type: int
      default: 13
    bundles:
      description: Packages that together have all fence agents, as in Ubuntu. They replace the packages of single agents.
      type: list
      elements: str
      default: []

EXAMPLES: |
  packages: "{{ ['fence_ipmilan'] | holdfast.sso.fence_packages(13) }}"

RETURN:
  _value:
    description: Names of packages.
    type: list
    elements: str
