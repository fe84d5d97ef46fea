"""Makes `ansible-playbook` use less CPU time in tests. Python runs this file at its start if PYTHONPATH names this folder.

The changes replace internals of the locked version of Ansible, and must not change what a playbook does. tests/unit/test_fast_ansible.py
checks that. The scenario `default` runs Ansible without them until it moves the data to PostgreSQL.
"""

import os
import sys

if sys.orig_argv[1:4] == ["-m", "ansible", "playbook"] or os.path.basename(sys.argv[0]) == "ansible-playbook":
    import fast_start

    fast_start.install()
    # These plugins make the other changes, after Ansible has read its settings and the playbook.
    folders = (os.path.join(os.path.dirname(__file__), "callback"), os.environ.get("ANSIBLE_CALLBACK_PLUGINS"))
    os.environ["ANSIBLE_CALLBACK_PLUGINS"] = os.pathsep.join(filter(None, folders))
elif sys.argv[0] == "" or os.path.basename(sys.argv[0]).startswith("AnsiballZ_"):
    # A module runs on the control node. Keep its bytecode, as the test hosts do.
    sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "..", "..", "tests", "hosts"))
    import archives

    del sys.path[0]
    archives.KEPT = os.path.expanduser("~/.cache/holdfast/archives")
