"""The collection can be built and installed from a clone that somebody works in. The result is complete, and contains none of that
person's files.
"""

from __future__ import annotations

import os
import re
import shutil
import subprocess
import sys
import tarfile
from fnmatch import fnmatch
from pathlib import Path

import pytest

sys.path.append(str(Path(__file__).parent))

import allow_list  # noqa: E402

PROJECT = Path(__file__).parents[2]
# Files that people, tools and our own scripts leave in a clone.
LEFT = (
    ".ansible/tmp/x",
    ".env",
    ".idea/workspace.xml",
    ".mypy_cache/x.json",
    ".vault-password",
    ".venv-3.11/bin/python",
    "HOSTS",
    "collections/requirements.yml",
    "daemon/.mypy_cache/x.json",
    "daemon/build/lib/ssod/config.py",
    "daemon/reports/junit.xml",
    "daemon/src/ssod.egg-info/PKG-INFO",
    "daemon/src/ssod/__pycache__/config.cpython-311.pyc",
    "daemon/venv/bin/python",
    "docs/.notes.md.swp",
    "group_vars/all/vault.yml",
    "holdfast-sso-0.1.0.tar.gz",
    "host_vars/m1.yml",
    "inventories/production/group_vars/all.yml",
    "inventories/production/hosts.yml",
    "inventories/standby/group_vars/all/vault.yml",
    "inventories/standby/group_vars/all/passwords.yml",
    "inventories/standby/group_vars/sso_servers.yml",
    "inventories/standby/host_vars/m1.yml",
    "inventories/standby-2/hosts.yml",
    "my-environment/group_vars/all.yml",
    "my-environment/hosts.yml",
    "passphrase",
    "play.yml",
    "playbooks/group_vars/all.yml",
    "playbooks/host_vars/m1.yml",
    "playbooks/vars/secrets.yml",
    "playbooks/site.retry",
    "production/hosts.yml",
    "reports/logs/unit.log",
    "rolesets/x.yml",
    "roles/server/vars/vault.yml",
    "scripts/deploy",
    "site",
    "store.yml",
    "venv/bin/python",
    "wheelhouse/x.whl",
)


def tracked() -> list[str]:
    return subprocess.run(["git", "ls-files", "-z"], cwd=PROJECT, stdout=subprocess.PIPE, check=True).stdout.decode().rstrip("\0").split("\0")


def belongs(path: str) -> bool:
    return any(fnmatch(path, allowed) or path.startswith(f"{allowed}/") for allowed in allow_list.ALLOWED)


@pytest.fixture(scope="module")
def clone(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """A copy of this checkout in its current state, with the link that `scripts/demo` and `scripts/test` create."""
    made = tmp_path_factory.mktemp("installing") / "clone"
    for path in tracked():
        (made / path).parent.mkdir(parents=True, exist_ok=True)
        if (PROJECT / path).exists():
            shutil.copy(PROJECT / path, made / path, follow_symlinks=False)
    for path in LEFT:
        assert not (made / path).exists()
        (made / path).parent.mkdir(parents=True, exist_ok=True)
        (made / path).write_text("ansible_become_password: hunter2\n")
    subprocess.run(["bash", "-c", "source scripts/_setup.sh; collection_link"], cwd=made, check=True)
    assert (made / "collections/ansible_collections/holdfast/sso/galaxy.yml").exists()
    return made


def run(clone: Path, home: Path, *command: str | Path) -> str:
    """Run a command as a person would in a shell inside the clone."""
    environment = {name: value for name, value in os.environ.items() if not name.startswith("ANSIBLE_")}
    environment |= {"HOME": str(home), "PATH": f"{Path(sys.executable).parent}:{os.environ['PATH']}"}
    done = subprocess.run(command, cwd=clone, env=environment, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


def galaxy(clone: Path, home: Path, *words: str | Path) -> None:
    run(clone, home, "ansible-galaxy", "collection", *words)


def test_galaxy_yml_has_the_current_build_ignore_list() -> None:
    found = allow_list.BLOCK.search(allow_list.GALAXY.read_text())
    assert found is not None
    assert found[0] == allow_list.block(), "run: python tests/project/allow_list.py"


@pytest.mark.slow
def test_tarball_contains_exactly_the_allowed_files(clone: Path, tmp_path: Path) -> None:
    galaxy(clone, tmp_path, "build", "--output-path", tmp_path)
    (tarball,) = tmp_path.glob("holdfast-sso-*.tar.gz")
    with tarfile.open(tarball) as tar:
        built = {member.name for member in tar if not member.isdir()}
    assert built == {"MANIFEST.json", "FILES.json", *filter(belongs, tracked())}
    assert {"scripts/wheelhouse", "daemon/pyproject.toml", "daemon/src/ssod/config.py", "daemon/requirements.txt", "ocf/sso-master"} <= built


@pytest.mark.slow
def test_install_from_a_clone_puts_the_collection_into_the_home_directory(clone: Path, tmp_path: Path) -> None:
    """The clone contains a link to itself in `collections`, which the tests create. The installation works, and the link stays."""
    installed = tmp_path / ".ansible/collections/ansible_collections/holdfast/sso"
    galaxy(clone, tmp_path, "install", "--offline", ".")
    found = {str(path.relative_to(installed)) for path in installed.rglob("*") if path.is_file()}
    assert found == {"MANIFEST.json", "FILES.json", *filter(belongs, tracked())}
    assert (clone / "collections/ansible_collections/holdfast/sso").is_symlink()


@pytest.mark.slow
@pytest.mark.parametrize("page", ["README.md", "docs/guide/tutorial.md", "docs/operations/upgrade.md"])
def test_first_commands_of_a_page_work_in_a_clone_of_the_last_commit(page: str, tmp_path: Path) -> None:
    clone, installed = tmp_path / "my clone", tmp_path / ".ansible/collections/ansible_collections/holdfast/sso"
    subprocess.run(["git", "clone", "--quiet", PROJECT, clone], check=True)
    commands = re.findall(r"^(?:ansible-galaxy|cp -r \S*inventories).*", (clone / page).read_text(), re.MULTILINE)
    run(clone, tmp_path, "sh", "-ec", "\n".join(commands).replace("COMMIT", run(clone, tmp_path, "git", "rev-parse", "HEAD").strip()))
    shutil.rmtree(clone)
    for example in ("cluster", "embedded", "standby"):
        assert "play #" in run(tmp_path, tmp_path, "ansible-playbook", "holdfast.sso.site", "--list-hosts", "-i", installed / "inventories" / example)
        assert f"sso_environment = {example}" in run(tmp_path, tmp_path, "ansible-inventory", "--graph", "--vars", "-i", installed / "inventories" / example)
