---
- name: Ask who the master is now
  holdfast.sso.server_info:
  register: __sso_after_activation
  failed_when: false  # then the next task has only the first error

- name: Report that the activation has failed
  holdfast.sso.refuse:
    heading: >-
      {{ '_promotion.steps.describe_failed_activation' | holdfast.sso._decide(host=_sso_candidate, plan=_sso_promotion, activation=__sso_activation) }}
    reasons: >-
      {{ '_promotion.steps.activation_errors' | holdfast.sso._decide(
           host=_sso_candidate, plan=_sso_promotion, activation=__sso_activation, info=__sso_after_activation) }}
