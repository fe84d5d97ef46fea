---
# Installs this version of ssod in the scratch place, if the host has no ssod that can run the proof.
- name: Check whether this host has a suitable ssod
  ansible.builtin.command:
    argv: [/opt/ssod/current/bin/ssoctl, snapshot, unpack, --help]  # only a suitable ssod has this command
  register: __sso_prover
  changed_when: false
  failed_when: false  # a host without ssod, or with an older version, gets one in the scratch place

# A killed run may have left a process and files. Two proofs at the same time on one host are not supported.
- name: Stop a proof that an earlier run has left
  ansible.builtin.command:
    argv: [systemctl, stop, "{{ _sso_proof_unit }}.service"]
  register: __sso_proof_left
  changed_when: false
  failed_when: __sso_proof_left.rc not in [0, 5]  # 5 means that there is none

- name: Empty the scratch place
  ansible.builtin.file:
    path: "{{ _sso_scratch }}"
    state: absent
  changed_when: false

- name: Make the scratch place
  ansible.builtin.file:
    path: "{{ item }}"
    state: directory
    mode: "0711"
  loop: ["{{ _sso_scratch }}", "{{ _sso_scratch }}/ssod"]
  changed_when: false

- name: Install ssod there
  ansible.builtin.include_role:
    name: holdfast.sso.server
    tasks_from: install
  vars:
    _sso_root: "{{ _sso_scratch }}/ssod"
    _sso_current: "{{ _sso_scratch }}/ssod/current"
    _sso_ssoctl: "{{ _sso_scratch }}/ssod/current/bin/ssoctl"
    _sso_ssoctl_in_path: "{{ _sso_scratch }}/ssod/ssoctl"
    # Do not touch the new files of the host's own ssod, which are waiting for a restart.
    _sso_files: []
    _sso_is_scratch: true
  when: __sso_prover.rc != 0

- name: Record the path of ssoctl, and when the copying of files begins
  ansible.builtin.set_fact:
    _sso_carried_from: "{{ now().timestamp() }}"
    _sso_prover: "{{ '/opt/ssod' if __sso_prover.rc == 0 else _sso_scratch ~ '/ssod' }}/current/bin/ssoctl"
