---
- name: Let the cluster fence its members
  holdfast.sso._cluster_fencing:
    xml_variable: _sso_fencing_xml
    properties: "{{ _sso_properties | combine(sso_cluster_properties | holdfast.sso.as_dict) }}"
    nodes: "{{ _sso_members }}"
    wait: 120
  run_once: true
  delegate_to: "{{ inventory_hostname }}"
  when: __sso_formed is not skipped

- name: Check whether the cluster can fence each member from here
  ansible.builtin.shell: |
    /usr/sbin/crm_mon --one-shot --output-as=xml
    for name in {{ _sso_members | difference([inventory_hostname]) | sort | join(' ') }}; do /usr/sbin/stonith_admin --list "$name"; done
  register: __sso_fencing
  until: _sso_faults | length == 0
  retries: 15
  delay: 1
  changed_when: false
  failed_when: false  # the next task reports what is missing
  vars: &fencing
    _sso_faults: "{{ '_cluster.refusals.fencing_errors' | holdfast.sso._decide(name=inventory_hostname, members=_sso_members, output=__sso_fencing.stdout) }}"
  when: not ansible_check_mode

- name: Refuse to continue without fencing
  holdfast.sso._refuse:
    reasons: "{{ _sso_faults }}"
  vars: *fencing
  when: not ansible_check_mode
