---
minor_changes:
  - playbooks - a lock in ``sso_control_dir`` refuses a second run that changes the environment, and names the first. ``status.yml``,
    ``promote_master.yml`` and runs with ``--check`` take no lock.
  - The collection declares what an execution environment needs, and has a sample definition for ansible-builder. See
    ``docs/operations/awx.md``.
breaking_changes:
  - playbooks - a job of AWX, ansible-runner or a CI system no longer makes a CA, a passphrase, a backup or a dump, unless
    ``sso_control_dir`` is on a mounted volume. For a CA or a passphrase, it also needs a vault password. On a runner that keeps its files,
    set the environment variable ``HOLDFAST_RUNNER=false``.
