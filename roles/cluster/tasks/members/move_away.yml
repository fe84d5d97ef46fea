---
# The member goes on as a standby, so the move is the same as that of promote_master.yml.
- name: Move the roles to another member
  vars:
    _sso_bans: |
      <configuration><constraints>
      {% for name in _sso_member_step.moved %}
        <rsc_location id="cli-ban-{{ name }}-on-{{ _sso_member_step.member }}" rsc="{{ name }}" node="{{ _sso_member_step.member }}"
                      role="Promoted" score="-INFINITY"/>
      {% endfor %}
      </constraints></configuration>
  block:
    - name: Tell the cluster to promote another member
      holdfast.sso.cluster_configuration:
        xml: "{{ _sso_bans }}"
        wait: 120

    - name: Wait until another member is promoted
      holdfast.sso._cluster_info:
      register: __sso_moved_away
      until: _sso_member_step.moved | map('extract', __sso_moved_away.member.promoted) | list is subset(_sso_member_step.others)
      retries: 30
      delay: 1
  rescue:
    - name: Let the cluster promote the member again
      holdfast.sso.cluster_configuration:
        xml: "{{ _sso_bans }}"
        state: absent

    - name: Refuse to stop the member
      holdfast.sso._refuse:
        reasons: no other member has taken over from {{ _sso_member_step.member }}, so it stays in the cluster. See crm_mon --one-shot --failcounts
