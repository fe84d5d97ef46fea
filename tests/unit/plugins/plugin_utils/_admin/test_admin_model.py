# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Two administrators change one environment, while runs are killed and servers are switched off. admin_oracle.py judges every write."""

from __future__ import annotations

import copy
import itertools
import random
import shutil
import typing as t

import pytest
from ansible_collections.holdfast.sso.tests.unit.support.admin_oracle import Oracle
from ansible_collections.holdfast.sso.tests.unit.support.admin_world import Failed, Host, Killed, Laptop, World

PLAYBOOKS: dict[str, t.Callable[[Laptop], object]] = {
    "site": Laptop.site,
    "renew_certificates": lambda laptop: laptop.begin("renew_certificates", sso_certificate_days=10).certify(),
    "change_passphrase": Laptop.change_passphrase,
    "rotate_ca": lambda laptop: laptop.rotate_ca("trust"),
    "rotate_ca to its end": lambda laptop: laptop.rotate_ca("trust", "issue", "drop"),
    "undo_rotate_ca": lambda laptop: laptop.rotate_ca("trust", "undone", sso_ca_rotate="when_due"),
}


class History:
    """If a test fails, pytest shows the steps that this has printed."""

    def __init__(self, world: World) -> None:
        self.world, self.oracle = world, Oracle(world)
        self.laptops = [world.alice, world.bob]
        # Whether the last run that wrote anything has left every server with the state.
        self.is_calm = False

    def run(self, laptop: Laptop, playbook: str, off: t.Sequence[str] = (), fault: str = "", after: int = 0) -> bool:
        """After that many writes, `fault` kills the run or switches a server off. Return whether that has happened."""
        print(laptop.name, playbook, off, fault, after)
        world, oracle, writes = self.world, self.oracle, list[str]()

        def after_write(kind: str, name: str) -> None:
            oracle.check_write(kind, name)
            writes.append(kind)
            if len(writes) == after and fault == "kill":
                raise Killed
            if len(writes) == after:
                world.hosts[fault].is_on = False

        world.switch_off(*off)
        world.after_write, oracle.may_change, oracle.may_make_key = after_write, not off, playbook == "change_passphrase"
        is_old, before = oracle.must_refuse(laptop), (world.read_disks(), laptop.read_folder())
        if off:
            must_work = self.is_calm and playbook == "site" and oracle.has_newest_key(laptop)
        else:
            must_work = playbook in ("site", "change_passphrase") and oracle.has_newest_key(laptop)
        error: BaseException | None = None
        try:
            PLAYBOOKS[playbook](laptop)
        except (Failed, Killed) as raised:
            error = raised
        oracle.check_files()
        has_struck = 0 < after <= len(writes)
        assert not is_old or (error and (world.read_disks(), laptop.read_folder()) == before), "an old key was not refused"
        assert not (error and must_work and not has_struck), f"the present key is locked out: {error}"
        if writes or error is None:
            self.is_calm = not (error or has_struck) and (self.is_calm or not off)
        if must_work and not (off or has_struck):
            oracle.check_servers_are_equal()
        return has_struck

    def share_key(self) -> None:
        """Through the password manager, which never gets admin.key.new."""
        print("share the key")
        for giver, taker in itertools.permutations(self.laptops):
            if self.oracle.settled and self.oracle.read_keys(giver, "admin.key") == {self.oracle.settled.key}:
                taker.get_key_of(giver)

    def replace_server(self, name: str, new_name: str) -> None:
        print("replace", name, "by", new_name)
        del self.world.hosts[name]
        self.oracle.check_files()
        self.world.hosts[new_name], self.is_calm = Host(), False

    def finish(self) -> None:
        """With all servers, one run repairs everything. The key then works for both, and opens every backup."""
        self.run(next(filter(self.oracle.has_newest_key, self.laptops)), "site")
        self.share_key()
        before = self.world.read_disks()
        self.run(self.world.bob, "site")
        assert self.world.read_disks() == before
        assert {each.opener for each in self.world.backups} <= set(self.world.bob.key.passphrases)
        assert self.world.backups[-1].opener == self.world.bob.key.passphrase


def play(world: World, seed: int, length: int) -> None:
    history, chance = History(world), random.Random(seed)
    for number in range(length):
        servers = list(world.servers)
        is_set_up = bool(world.hosts["db1"].trusted and world.backups)
        if is_set_up and chance.random() < 0.3:
            history.share_key()
        if history.is_calm and chance.random() < 0.15:
            history.replace_server(chance.choice(servers), f"s{number + 2}")
            continue
        laptop, playbook = (chance.choice(history.laptops), chance.choice([*PLAYBOOKS, "site", "change_passphrase"])) if is_set_up else (world.alice, "site")
        off = chance.sample(servers, chance.choice([0, 0, 0, 1, 2]))
        fault = chance.choice(["", "kill", "kill", chance.choice(servers)])
        history.run(laptop, playbook, off, fault, chance.choice([1, 2, 3, 4, 5, 6, 7, 8, 12, 20, 30]) if fault else 0)
    history.finish()


@pytest.mark.parametrize("seed", range(8))
def test_random_history_keeps_every_rule(world: World, seed: int) -> None:
    play(world, seed, 20)


@pytest.mark.medium
@pytest.mark.parametrize("seed", range(8, 20))
def test_longer_random_history_keeps_every_rule(world: World, seed: int) -> None:
    play(world, seed, 30)


@pytest.mark.parametrize(
    "playbook", ["change_passphrase", "rotate_ca", pytest.param("site", marks=pytest.mark.medium), pytest.param("rotate_ca to its end", marks=pytest.mark.slow)]
)
def test_run_may_be_killed_after_each_write(world: World, playbook: str) -> None:
    """A colleague then reaches only some servers. `site` is the first run."""
    history = History(world)
    if playbook != "site":
        history.run(world.alice, "site")
        history.share_key()
    hosts, backups, oracle = world.hosts, world.backups, history.oracle
    folders = {laptop: laptop.read_folder() for laptop in history.laptops}
    for after in itertools.count(1):
        world.hosts, world.backups, history.is_calm = copy.deepcopy(hosts), list(backups), False
        history.oracle = copy.deepcopy(oracle, {id(world): world})
        for laptop, files in folders.items():
            shutil.rmtree(laptop.folder, ignore_errors=True)
            for name, content in files.items():
                laptop.write(name, content)
        if not history.run(world.alice, playbook, fault="kill", after=after):
            break
        if world.hosts["db1"].trusted:
            for off in (["m1", "m2"], ["m2", "s1"], ["m2"]):
                history.run(world.bob, "site", off)
        history.run(world.alice, playbook)
        history.finish()
    assert after > 10
