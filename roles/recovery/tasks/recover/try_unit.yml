---
# Runs on the host that gets the SSO database, before anything changes, and also in check mode. It starts a unit as recover_database.yml will.
- name: Check that systemd gives a unit what opens the backup
  check_mode: false
  block:
    - name: Make an empty scratch place
      holdfast.sso.scratch_place:
        path: "{{ _sso_scratch }}"
        credentials: "{{ _sso_credentials_on_host }}"
        unit: "{{ _sso_proof_unit }}"
      changed_when: false

    - name: Copy what opens the backup to the host
      ansible.builtin.import_tasks: proof/openers.yml

    - name: Read the credentials in a unit
      ansible.builtin.command:
        argv: "{{ _sso_opening + ['cd \"$CREDENTIALS_DIRECTORY\" && cat \"$@\" >/dev/null', 'sh'] + _sso_openers }}"
        stdin: "-"  # any text, so that systemd gets a pipe, as in proof/run.yml
      vars:
        _sso_unit_properties: [User=nobody]  # the user of the database may not exist yet
      register: __sso_tried_unit
      changed_when: false
      failed_when: false  # the next task gives the cause

    - name: Refuse a host that cannot run the unit
      holdfast.sso._refuse:
        heading: the recovery was refused, and nothing was changed
        reasons: >-
          systemd on {{ inventory_hostname }} cannot run the unit that opens the backup (status {{ __sso_tried_unit.rc }}; journalctl -u
          {{ _sso_proof_unit }} there says more): {{ __sso_tried_unit.stderr | trim }}
      when: __sso_tried_unit.rc != 0
  always:
    - name: Remove the scratch place and the keys
      ansible.builtin.import_tasks: proof/clean_up.yml
