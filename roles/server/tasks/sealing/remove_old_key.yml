---
# An old sealing key is still on the host. Delete it only after the copy of the keyring is sealed with the new key.
- name: Wait until the sealed copy is under the new key
  holdfast.sso.server_info:
    caller: "{{ sso_operator }}"
  become: true
  register: __sso_sealed
  until: >-
    __sso_sealed.server.sealing is defined and __sso_sealed.server.sealing.problem is none
    and __sso_sealed.server.sealing.key in [none, _sso_sealing_names[sso_sealing_provider]]
    and (__sso_sealed.server.sealing.sealed_under == __sso_sealed.server.sealing.key
         or (__sso_sealed.server.sealing.sealed_under is none and __sso_sealed.server.key_id is none))
  retries: 10
  delay: 1
  # A later task reports this, with an explanation.
  ignore_errors: true

- name: Refuse to destroy a key that the sealed copy may need
  holdfast.sso.refuse:
    reasons: >-
      the sealed copy of {{ inventory_hostname }} is not under {{ _sso_sealing_names[sso_sealing_provider] }} yet
      ({{ _sso_sealing_now.problem | default('no reason is known', true) }}). Nothing was destroyed, and ssod continues with
      the previous key. Solve the problem and run this again, or restore the previous sealing variables
  vars:
    _sso_sealing_now: "{{ (__sso_sealed.server | default({})).sealing | default({}) }}"
  when: __sso_sealed is failed

# Do this before the old key is deleted. Otherwise, the next start of ssod would fail. systemd reads the change, and ssod needs no restart.
- name: Give the unit of ssod only the new sealing key
  ansible.builtin.template:
    src: sealing.conf.j2
    dest: "{{ _sso_sealing_dropin }}"
    owner: root
    group: root
    mode: "0644"
  vars:
    _sso_drops_old_keys: true

- name: Make systemd read the change
  ansible.builtin.systemd_service:
    daemon_reload: true
  changed_when: false  # this is part of the previous task's change

- name: Destroy the old sealing key
  ansible.builtin.command:
    argv: [shred, --remove, "{{ item }}"]
    removes: "{{ item }}"
  loop: "{{ _sso_sealing_previous }}"

- name: Explain what is still on the token
  holdfast.sso._report:
    msg: >-
      {{ inventory_hostname }} seals without its token now. The key is still on the token: delete it there, with
      `pkcs11-tool --login --delete-object --type secrkey --label ...`, if no other copy of this host's disk is to be opened with it
  when: _sso_sealing_token in _sso_sealing_previous
