---
- name: Give the other members the new list of members
  ansible.builtin.copy:
    content: "{{ _sso_member_step.config }}"
    dest: "{{ _sso_corosync_config }}"
    mode: "0644"
    validate: /usr/sbin/corosync -t -c %s
  delegate_to: "{{ item }}"
  loop: "{{ _sso_member_step.others }}"

# Every member reads its own file, so all must have the new one first.
- name: Make Corosync read the new list
  ansible.builtin.command:
    argv: [timeout, "60", /usr/sbin/corosync-cfgtool, -R]
  changed_when: true

- name: Wait until every other member has the new list and a quorum
  holdfast.sso._cluster_info:
  delegate_to: "{{ item }}"
  loop: "{{ _sso_member_step.others }}"
  register: __sso_reloaded
  until:
    - __sso_reloaded.member.is_quorate
    - (_sso_member_step.member in __sso_reloaded.member.loaded) == (_sso_member_step.action == 'add')
  retries: 15
  delay: 1
