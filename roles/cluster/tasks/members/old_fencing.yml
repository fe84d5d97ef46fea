---
# Lost members that are only cut off have a quorum, and fence the member that they miss. Only its fence device can stop them.
- name: Read the fence devices of the old cluster
  ansible.builtin.slurp:
    src: /var/lib/pacemaker/cib/cib.xml
  register: __sso_old_cib
  failed_when: false  # an earlier run may have deleted it
  no_log: true
  when: inventory_hostname in _sso_rebuild.survivors

- name: Ask the fence devices with the passwords that the lost members know
  holdfast.sso._fence_status:
    passwords: old
  register: __sso_old_devices
  check_mode: false
  no_log: true

- name: Refuse a fence device that accepts them
  holdfast.sso._refuse:
    heading: the rebuild was refused, and the old cluster is unchanged
    reasons: "{{ __sso_old_devices.errors }}"
