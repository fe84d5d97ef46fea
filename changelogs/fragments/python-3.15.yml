---
breaking_changes:
  - >-
    The control node needs Python 3.15 and ansible-core 2.22, also for lookups, because only this version of Ansible hides secrets in its output.
    Before you upgrade, run ``uv tool install --python 3.15 --with ansible,pip 'ansible-core>=2.22'``, or make a virtual environment with these
    versions. For AWX, build the execution environment again. The hosts keep their Python.
  - >-
    The filters whose description began with ``Internal`` and that made decisions for the roles are gone, with their old names. No guide showed
    them. If your playbook calls one, such as ``holdfast.sso.master_is_active``, read the result of ``holdfast.sso.server_info`` instead.
  - >-
    ``scripts/demo``, ``scripts/test`` and ``scripts/docs`` need Python 3.15, and share the folder ``.venv``. Delete the folders ``.venv-*``.
    In a CI job, write ``all`` for ``everything``, ``oldest_python`` for ``pythons``, ``medium`` for ``masking``, ``molecule interrupted`` for
    ``interrupted``, and ``store`` for the scenario ``lifecycle``. ``scripts/lock`` replaces ``scripts/wheelhouse --lock``.
  - >-
    The ``ssoctl`` of a client no longer makes shares for an escrow, so that its installation stays below 60 MB. Make them on an SSO server.
minor_changes:
  - ssod - runs on Python 3.11 to 3.15, with the latest release of each library. An archive of packages has the wheels for all of these versions.
