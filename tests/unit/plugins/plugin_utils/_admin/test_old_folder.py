# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The servers take over the folder of release 0.5.0, unless it is older than they are. Nothing in it is lost."""

from __future__ import annotations

import json
import pathlib
import shutil
import typing as t

import pytest
from ansible_collections.holdfast.sso.plugins.plugin_utils._admin import authorities, records
from ansible_collections.holdfast.sso.plugins.plugin_utils._admin.state import Authority
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.passphrase_check import extract_check
from ansible_collections.holdfast.sso.plugins.plugin_utils._pki import ca
from ansible_collections.holdfast.sso.tests.unit.support.admin_world import TLS, Backup, Failed, World
from ansible_collections.holdfast.sso.tests.unit.support.age_check import make_check
from ansible_collections.holdfast.sso.tests.unit.support.fake_vault import FakeVault

RELEASED = pathlib.Path(__file__).parents[5] / "daemon/tests/released/c5a46b8d/sqlite"
HISTORY = "/etc/ssod/backup-history.json"
PASSPHRASE = "maple harbour lantern 2041 "
RETIRED = "backup/passphrase.until-2027-01-04T133859Z"
SHARES = {"threshold": 2, "holders": {"ann": "age1ann", "cy": "age1cy"}}
CA, NEXT_CA = (authorities.make_authority(authorities.Settings("prod", uses_ca=True, days=3650)) for _number in range(2))


class Release:
    """Writes what release 0.5.0 has left on the hosts, and in Alice's folder."""

    def __init__(self, world: World) -> None:
        self.world, self.alice, self.periods = world, world.alice, list[dict[str, t.Any]]()
        self.write_ca("ca", CA)
        self.trust(CA)
        for name, host in world.hosts.items():
            host.files[f"{TLS}/server.pem"] = pem = self.issue(ca.CertificateSpec(name, ca.subject_alternative_names([name]), None, for_ssod=True), host.key)
            self.alice.write(f"pki/issued/{name}.pem", pem)
        for file, passphrase in {RETIRED: "a retired passphrase", "backup/passphrase": PASSPHRASE}.items():
            self.alice.write(file, f"{passphrase}\n")
            self.add_period(check=make_check(passphrase))

    def issue(self, spec: ca.CertificateSpec, key: bytes) -> str:
        return ca.certificate_to_pem(ca.issue_certificate(records.load_authority(CA), ca.create_csr(key), spec, authorities.utc_now()))

    def write_ca(self, name: str, authority: Authority) -> None:
        self.alice.write(f"pki/{name}.pem", authority.pem)
        self.alice.write(f"pki/{name}.key", authority.key)

    def trust(self, *trusted: Authority, day: int = 0) -> None:
        for host in self.world.hosts.values():
            host.files[f"{TLS}/ca.pem"] = "".join(each.pem for each in trusted)
            host.files |= {f"{TLS}/ca-history.json": ca_history(day)} if day else {}

    def add_period(self, *recipients: str, check: str = "") -> None:
        """Only the master has the newest history."""
        self.world.backups.append(backup := Backup(f"period {len(self.periods)}".encode(), ""))
        self.periods.append({"since": "2027-01-04T10:00:00Z", "recipients": recipients, "check": check, "backups": [backup.sha256]})
        for name, periods in {"m1": self.periods[:1], "m2": self.periods}.items():
            self.world.hosts[name].files[HISTORY] = json.dumps({"format": "holdfast backup history 1", "environment_id": "e1", "periods": periods})

    def add_shares(self, recipient: str, day: int, holders: dict[str, str]) -> None:
        self.alice.write(f"backup/escrow-{recipient}.json", json.dumps({"threshold": 2, "holders": holders, "recipient": recipient, "made_at": f"{day}"}))
        self.add_period(recipient)

    def take_over(self, **variables: t.Any) -> None:
        """Afterwards, Bob has only the key."""
        before = self.alice.read_folder()
        run = self.alice.begin("site", **variables)
        run.change("_ca", act="make")
        run.back_up("site")
        assert ["So remove its pki" in each or "pki/ca.key" not in before for each in run.warnings] == [True]
        assert {name: self.alice.read_folder().get(name) for name in before} == before
        self.world.bob.get_key_of(self.alice)

    def assert_refused(self, reason: str, playbook: str = "site", **variables: t.Any) -> None:
        before = self.world.read_disks(), self.alice.read_folder()
        with pytest.raises(Failed, match=f"(?s){reason}"):
            self.alice.site(playbook, **variables)
        assert (self.world.read_disks(), self.alice.read_folder()) == before


def ca_history(day: int) -> str:
    return json.dumps({"format": "holdfast ca history 1", "changed_at": f"2027-01-{day:02}T10:00:00Z", "authorities": []})


@pytest.fixture
def old(world: World) -> Release:
    return Release(world)


def test_colleague_then_needs_only_the_key_and_every_host_keeps_its_certificate(old: Release, world: World) -> None:
    programs = [old.issue(ca.client_host_spec(name, None), ca.generate_private_key_pem()) for name in ("billing", "laptop")]
    old.alice.write("pki/issued/programs/billing.pem", programs[0])
    old.alice.write("programs/laptop/client.pem", programs[1])
    old.alice.write("pki/ca.crl", ca.update_crl(records.load_authority(CA), None, [ca.Revocation(7, authorities.utc_now())], authorities.utc_now()))
    before = {name: dict(host.files) for name, host in world.hosts.items()}
    old.take_over()
    run = world.bob.site()
    assert (run.has_changed, {name: host.files for name, host in world.hosts.items()}) == (False, before)
    assert (run.session.state.authorities, world.bob.key.passphrases, world.backups[-1].opener) == ([CA], [PASSPHRASE, "a retired passphrase"], PASSPHRASE)
    found = run.session.records
    assert (records.list_programs(found), list(records.list_revocations(found))) == (["billing", "laptop"], [7])
    assert {host.certificate for host in world.hosts.values()} <= set(found.values())


@pytest.mark.medium
def test_passphrase_is_compared_with_a_real_backup_of_the_release(old: Release) -> None:
    old.add_period(check=extract_check((RELEASED / "passphrase.age").read_bytes()))
    old.assert_refused("does not open the newest backup")
    old.alice.write("backup/passphrase", (RELEASED / "passphrase").read_text().replace("\n", "\r\n").encode("utf-16"))
    old.take_over()
    assert old.alice.key.passphrase == "test data: correct horse battery staple"


def test_passphrase_that_an_earlier_release_read_with_its_carriage_return_is_kept(old: Release) -> None:
    old.add_period(check=make_check("saved with Windows\r"))
    old.alice.write("backup/passphrase", "saved with Windows\r\n")
    old.take_over()
    assert old.alice.key.passphrases[:2] == ["saved with Windows", "saved with Windows\r"]


@pytest.mark.parametrize("encrypted", ["pki/ca.key", "backup/passphrase"])
def test_key_gets_the_vault_password_of_the_folder(old: Release, encrypted: str) -> None:
    old.alice.write(encrypted, FakeVault("prod").encrypt(old.alice.read_folder()[encrypted], None))
    old.assert_refused(f"{encrypted} is encrypted with ansible-vault")
    old.alice.vault = FakeVault("dev", "prod")
    old.take_over()
    assert old.alice.key_file.read_bytes().startswith(b"$ANSIBLE_VAULT;prod;")
    assert (old.alice.state.issuer, old.alice.key.passphrase) == (CA, PASSPHRASE)


def test_shares_stay_valid_and_retired_holders_stay_retired(old: Release, world: World) -> None:
    old.add_shares("age1first", 1, {"ann": "age1ann", "bob": "age1bob"})
    old.add_shares("age1second", 2, SHARES["holders"])
    old.take_over(sso_backup_shares=SHARES)
    assert not world.bob.site(sso_backup_shares=SHARES).has_changed
    assert (world.backups[-1].opener, world.bob.key.passphrase, world.bob.key.earlier[0]) == (["age1second"], "", PASSPHRASE)
    with pytest.raises(Failed, match="names age1bob, which was retired"):
        world.bob.backup_secret(sso_backup_shares={"threshold": 2, "holders": {"ann": "age1ann", "bob": "age1bob"}})


def test_folder_without_the_present_shares_and_inventory_with_earlier_recipients_are_refused(old: Release) -> None:
    old.add_shares("age1first", 1, SHARES["holders"])
    old.add_period("age1second")
    old.assert_refused("lacks the description of the present shares.*git pull", sso_backup_shares=SHARES)
    old.assert_refused("open with the recipients age1second", sso_backup_recipients=["age1first"])
    old.assert_refused("open with the recipients age1second")


def test_with_your_own_ca_only_the_passphrases_are_taken_over(old: Release, world: World) -> None:
    shutil.rmtree(old.alice.folder / "pki")
    old.assert_refused("a host belongs to an environment whose key this control node does not have")
    old.take_over(sso_certificate_source="files")
    session = world.bob.backup_secret(sso_certificate_source="files").session
    assert (session.state.authorities, session.passphrase) == ([], PASSPHRASE)


@pytest.mark.parametrize(("step", "trusted"), [("trust", [CA, NEXT_CA]), ("issue", [CA, NEXT_CA]), ("drop", [NEXT_CA]), ("trust", [CA])])
def test_replacement_of_the_ca_goes_on_from_its_step(old: Release, world: World, step: str, trusted: list[Authority]) -> None:
    old.write_ca("ca-new", NEXT_CA)
    old.alice.write("pki/rollover", f"{step}\n")
    old.alice.write("pki/ca-history.json", ca_history(3))
    old.trust(*trusted, day=3)
    old.take_over()
    assert (world.bob.state.authorities, world.bob.state.step) == ([CA, NEXT_CA], step)
    world.bob.rotate_ca("trust", "issue", "drop")
    assert ({host.trusted for host in world.hosts.values()}, world.bob.state.former) == ({NEXT_CA.pem}, [CA.pem])


@pytest.mark.parametrize("playbook", ["site", "restore_database"])
@pytest.mark.parametrize(("trusted", "day"), [([CA, NEXT_CA], 0), ([CA], 4)], ids=["a new CA", "a later step"])
def test_folder_with_an_old_ca_is_refused(old: Release, playbook: str, trusted: list[Authority], day: int) -> None:
    old.alice.write("pki/ca-history.json", ca_history(3))
    old.trust(*trusted, day=day)
    old.assert_refused("this folder is older than the environment.*m1.*: a CA or a step.*git pull", playbook)


@pytest.mark.parametrize(
    ("name", "content", "reason"),
    [
        ("backup/passphrase", "a retired passphrase\n", "does not open the newest backup.*git pull"),
        ("backup/passphrase", f"{PASSPHRASE.strip()}\n", "a blank too many or too few"),
        ("backup/passphrase", f"<<<<<<< HEAD\n{PASSPHRASE}\n=======\nanother\n>>>>>>> main\n", "does not open the newest backup"),
        ("backup/passphrase", None, "passphrase is missing.*sso_backup_new_passphrase=true"),
        ("pki/ca.key", NEXT_CA.key, "lacks the key of the CA that issues"),
        ("pki/ca.key", None, "a host belongs to an environment whose key this control node does not have"),
        ("pki/ca.pem", NEXT_CA.pem, "db1, m1, m2, s1: environment prod"),
        ("pki/ca.pem", CA.pem.replace("\n", "\n<<<<<<< HEAD\n", 1), r"ca\.pem is damaged.*conflict"),
        ("pki/ca.pem", "This is no certificate. The CA of this environment is in /shared/pki\nThis file stops\n", "were moved to /shared: set sso_control_dir"),
        ("pki/rollover", "issue\n", r"lacks ca\.pem or ca-new\.pem"),
    ],
    ids=lambda each: str(each)[:20] if "-----" not in str(each) else "PEM",
)
def test_old_or_damaged_file_is_refused(old: Release, name: str, content: str | None, reason: str) -> None:
    if content is None:
        (old.alice.folder / name).unlink()
    else:
        old.alice.write(name, content)
    old.assert_refused(reason)


def test_lost_passphrase_is_replaced_on_request(old: Release, world: World) -> None:
    (old.alice.folder / "backup/passphrase").unlink()
    old.take_over(sso_backup_new_passphrase=True)
    assert world.backups[-1].opener == old.alice.key.passphrase not in (PASSPHRASE, "a retired passphrase")


@pytest.mark.parametrize("forbidden", [".", "pki", "pki/ca.key", "pki/ca.pem", "backup", "backup/passphrase", RETIRED])
def test_file_that_the_user_may_not_read_is_not_called_missing(old: Release, world: World, forbidden: str) -> None:
    before = world.read_disks()
    with world.forbidding(old.alice.folder / forbidden), pytest.raises(Failed, match="cannot be read: Permission denied"):
        old.alice.site()
    assert world.read_disks() == before


@pytest.mark.parametrize("forbidden", ["backup", "backup/escrow-age1first.json"])
def test_description_of_shares_that_the_user_may_not_read_is_not_called_missing(old: Release, world: World, forbidden: str) -> None:
    old.add_shares("age1first", 1, SHARES["holders"])
    with world.forbidding(old.alice.folder / forbidden), pytest.raises(Failed, match="cannot be read: Permission denied"):
        old.alice.site(sso_backup_shares=SHARES)


@pytest.mark.parametrize("obstacle", ["s1: no route to host", "this job of Rundeck", "set sso_admin_key_file"])
def test_folder_is_used_as_it_is_until_it_can_be_taken_over(old: Release, world: World, monkeypatch: pytest.MonkeyPatch, obstacle: str) -> None:
    alice = old.alice
    world.switch_off(*(["s1"] if "s1" in obstacle else []))
    monkeypatch.setenv("HOLDFAST_RUNNER", "Rundeck" if "job" in obstacle else "false")
    if "sso_admin_key_file" in obstacle:
        alice.variables["sso_backup_passphrase_file"] = world.bob.write("apart", f"{PASSPHRASE}\n")
    run = alice.site("restore_database", sso_certificate_days=60)
    assert ["have not taken over the folder" in each and obstacle in each for each in run.warnings] == [True]
    assert (world.backups[-1].opener, world.hosts["m1"].trusted) == (PASSPHRASE, CA.pem)
    assert world.hosts["m1"].certificate in world.hosts["m2"].directory.values()
    for change in (alice.change_passphrase, lambda: alice.rotate_ca("trust"), lambda: alice.backup_secret(sso_backup_recipients=["age1ann"])):
        with pytest.raises(Failed, match=obstacle.partition(":")[0]):
            change()
    assert (list(alice.folder.glob("admin.key*")), [name for name, host in world.hosts.items() if "state" in host.directory]) == ([], [])
    world.switch_off()
    monkeypatch.setenv("HOLDFAST_RUNNER", "false")
    old.take_over(sso_admin_key_file=str(alice.key_file))


@pytest.mark.parametrize("write", ["secret alice", "records m1", "state m1", "state m2", "state s1", "key alice"])
def test_interrupted_takeover_is_finished_by_the_next_run(old: Release, world: World, write: str) -> None:
    with world.killing(*write.split()):
        old.alice.site()
    old.alice.site()
    world.bob.get_key_of(old.alice)
    world.switch_off("m1", "m2")
    session = world.bob.site().session
    assert (session.state.authorities, session.passphrase, len(session.records)) == ([CA], PASSPHRASE, 4)


def test_folder_of_a_colleague_counts_no_longer_after_the_takeover(old: Release, world: World) -> None:
    folder = old.alice.read_folder()
    old.take_over()
    world.bob.change_passphrase()
    old.alice.key_file.unlink()
    old.assert_refused("lacks its admin key")
    old.alice.get_key_of(world.bob)
    assert not old.alice.site().has_changed
    assert world.backups[-1].opener == world.bob.key.passphrase and old.alice.read_folder()["backup/passphrase"] == folder["backup/passphrase"]


@pytest.mark.parametrize("change", [lambda old: old.add_period("age1ann"), lambda old: old.trust(CA, NEXT_CA, day=5)], ids=["recipients", "CA"])
def test_change_by_the_old_release_after_the_takeover_is_not_undone(old: Release, change: t.Callable[[Release], None]) -> None:
    old.take_over()
    change(old)
    old.assert_refused(r"release 0\.5\.0 has changed")


def test_folder_of_two_environments_is_used_only_in_an_incident(old: Release) -> None:
    about = old.alice.write("backup/prod-k1-0a0a0a0a.age.about.json", json.dumps({"environment_id": "e2", "made_at": "2027", "sha256": "0a" * 32}))
    old.assert_refused(r"has backups of another one: prod-k1-0a0a0a0a\.age")
    assert "has backups of another one" in old.alice.site("restore_database").warnings[0]
    assert not old.alice.key_file.exists()
    pathlib.Path(about).unlink()
    old.take_over()


@pytest.mark.parametrize(
    "text",
    [
        *("{", "[]", "null", '{"environment_id": "e1", "periods": 1}', '{"environment_id": "e1", "periods": [{}]}'),
        '{"environment_id": "e1", "periods": [{"recipients": [], "check": "", "backups": null}]}',
    ],
)
def test_damaged_history_of_one_server_stops_no_run(old: Release, world: World, text: str) -> None:
    world.hosts["s1"].files |= {HISTORY: text, f"{TLS}/ca-history.json": text}
    assert old.alice.begin("site").session.passphrase == PASSPHRASE
