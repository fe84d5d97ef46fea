"""Follows the installation pages in a new clone, with a new home directory and nothing but their own commands."""

from __future__ import annotations

import json
import logging
import os
import re
import subprocess
import sys
from collections.abc import Mapping
from pathlib import Path

from support.cluster import Cluster
from support.environment import Environment
from support.hosts import PROJECT
from support.runbooks import FENCE, missing_lines

# What a reader has in ~/.ssh/config.
LOGIN = ("ansible_user", "ansible_ssh_private_key_file", "ansible_ssh_common_args")

log = logging.getLogger("support.installation")


class Reader:
    """Goes through the blocks of a page's numbered steps. It runs commands, writes the files that name themselves, and compares output."""

    def __init__(self, env: Environment, page: str, home: Path, own_values: Mapping[str, str]) -> None:
        self._env, self._home = env, home
        self.clone = home / "holdfast"
        subprocess.run(["git", "clone", "--quiet", PROJECT, self.clone], check=True)
        text = (PROJECT / "docs/operations" / page).read_text(encoding="utf-8")
        text = re.sub(r"(\w+): \{ansible_host: [\d.]+\}", lambda match: f"{match[1]}: {self._describe_host(match[1])}", text)
        for example, own in own_values.items():
            assert example in text
            text = text.replace(example, own)
        self.remaining = FENCE.findall("".join(re.findall(r"^## \d\. .*?(?=^## )", text, re.MULTILINE | re.DOTALL)))
        self._output = ""

    def _describe_host(self, host: str) -> str:
        return json.dumps({name: self._env.variables[host][name] for name in ("ansible_host", *LOGIN)})

    def follow(self, until: str | None = None) -> None:
        """Follow the page to its end, or stop before the block that contains `until`."""
        while self.remaining and not (until and until in self.remaining[0][1]):
            language, block = self.remaining.pop(0)
            if language == "sh":
                self._output = self._run(block)
            elif language == "yaml":
                (self.clone / block.splitlines()[0].removeprefix("# ")).write_text(block, encoding="utf-8")
            else:
                assert missing_lines(block, self._output) == [], self._output[-6000:]
        assert bool(self.remaining) == bool(until)

    def _run(self, commands: str) -> str:
        environment = {name: value for name, value in os.environ.items() if not name.startswith(("ANSIBLE_", "MOLECULE_", "XDG_"))}
        environment |= {"HOME": str(self._home), "PATH": f"{Path(sys.executable).parent}:{os.environ['PATH']}"}
        log.info("%s", commands)
        script = f"exec </dev/null 2>&1\n{commands}"
        done = subprocess.run(["bash", "-ec", script], cwd=self.clone, env=environment, capture_output=True, text=True, check=False)
        log.info("%s", done.stdout[-3000:])
        assert done.returncode == 0, commands + done.stdout[-6000:]
        return done.stdout

    def open_environment(self) -> Environment:
        return Environment(self._env.name, self.clone / "my-environment")


def test_reader_installs_a_standby_and_promotes_it(env: Environment, tmp_path: Path) -> None:
    reader = Reader(env, "install-standby.md", tmp_path, {})
    reader.follow()
    installed = reader.open_environment()
    assert installed.master_and_standby() == ("m2", "m1")


def test_reader_installs_a_database_cluster_and_fences_its_master(env: Environment, tmp_path: Path) -> None:
    variables = env.variables["c1"]
    controller = variables["testhosts_redfish"]
    own_values = {
        "192.0.2.40/24": variables["testhosts_floating"][0],
        "{{ inventory_hostname }}-bmc.example.com": controller["address"],
        "ipport: 443": f"ipport: {controller['port']}",
        "/redfish/v1/Systems/1": controller["system"].replace("c1", "{{ inventory_hostname }}"),
        "username: fence": f"username: {controller['username']}",
        # All test hosts see the load of one machine, for which Pacemaker would delay their actions.
        "sso_topology: database_cluster\n": "sso_topology: database_cluster\nsso_cluster_properties: {load-threshold: 10000%}\n",
    }
    reader = Reader(env, "install-cluster.md", tmp_path, own_values)
    (reader.clone / "fence-password").write_text(controller["password"] + "\n", encoding="utf-8")
    reader.follow(until="stonith_admin")
    cluster = Cluster(reader.open_environment())
    assert cluster.master_and_standby()[0] == "c2"
    reader.follow(until="crm_mon")
    cluster.wait_until_healthy()
    reader.follow()
    assert {action.host for action in cluster.fence_actions(since=0)} == {"c2"}
    assert cluster.env.master() != "c2"
