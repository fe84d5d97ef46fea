---
# The copies expire, so run this just before each unit that needs them. systemd gives the unit its own copies when it starts.
- name: Copy what opens the backup to the host, into memory
  holdfast.sso._secret_copy:
    src: "{{ item.0 }}"
    dest: "{{ _sso_credentials_on_host }}/{{ item.1 }}"
    owner: root
    lifetime: 180
  loop: "{{ _sso_opener.files | zip(_sso_openers) | list }}"
  loop_control:
    label: "{{ item.1 }}"
  changed_when: false
