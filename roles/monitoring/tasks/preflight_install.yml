---
# Prints every sign that somebody else runs these programs: a changed configuration, a changed unit, or a port that is in use, for example
# by a container. If this role has extended a unit before, it does not check that unit.
- name: Check whether somebody else runs Prometheus or Alertmanager on this host
  ansible.builtin.shell: |
    set -o pipefail
    {% for unit, its in _sso_monitoring_units.items() %}
    if [ ! -e {{ its.dropin }} ]; then
      dpkg --verify {{ unit }} 2>/dev/null | grep ' c /etc/'
      ls -d {{ its.dropin | dirname | splitext | first }} {{ its.dropin | dirname }}/*.conf 2>/dev/null
      systemctl --quiet is-active {{ unit }}.service || ! (: </dev/tcp/{{ sso_monitoring_listen }}/{{ its.port }}) 2>/dev/null ||
        echo 'port {{ its.port }} is in use'
    fi
    {% endfor %}
  args:
    executable: /bin/bash
  register: __sso_configured_by_others
  check_mode: false
  changed_when: false
  failed_when: false  # it fails if it finds nothing
