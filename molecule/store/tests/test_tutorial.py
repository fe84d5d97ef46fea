"""Runs the steps of the tutorial that store a password, overwrite it and get it back."""

from __future__ import annotations

import re
import secrets

from support.environment import Environment
from support.hosts import PROJECT
from support.runbooks import FENCE

# The steps, and what the reader types in each.
STEPS = {"Create an application": "", "Store the password": "correct horse", "Read it from a program": "", "Undo a mistake": "wrong horse"}


def test_tutorial_gets_the_overwritten_password_back(env: Environment) -> None:
    name = f"billing{secrets.token_hex(4)}"  # with a used name, the versions would not begin at 1
    page = (PROJECT / "docs/guide/tutorial.md").read_text(encoding="utf-8").replace("billing", name)
    sections = dict(re.findall(r"^## \d\. (.*?)\n(.*?)(?=^## )", page, re.MULTILINE | re.DOTALL))
    for step, typed in STEPS.items():
        for _language, block in FENCE.findall(sections[step]):
            if block.startswith("$ "):
                for command, shown in re.findall(r"^\$ (.*)\n((?:[^$].*\n)*)", block, re.MULTILINE):
                    assert env.ssh("m1", command) == shown
            else:
                env.ssh("m1", f"set -e\n{block}", stdin=f"{typed}\n".encode())
    env.ssh("m1", f"ssoctl application delete {name} --with-data --yes && userdel {name} && rm {name}.json")
