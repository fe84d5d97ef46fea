"""The collection is installed and built from committed files. It is complete, and contains nothing that somebody keeps in their clone."""

from __future__ import annotations

import itertools
import json
import os
import re
import shutil
import subprocess
import sys
import tarfile
from pathlib import Path

import pytest

PROJECT = Path(__file__).parents[2]
INSTALLED = ".ansible/collections/ansible_collections/holdfast/sso"
# The files and folders that belong in the collection.
PUBLISHED = (
    *("CHANGELOG.md", "CONTRIBUTING.md", "LICENSE", "README.md", "SECURITY.md", "changelogs", "docs", "inventories", "samples"),
    *("extensions", "meta", "playbooks", "plugins", "roles"),
    *("daemon/LICENSE", "daemon/README.md", "daemon/pyproject.toml", "daemon/requirements*", "daemon/src"),
    ":(exclude)extensions/molecule",
    ":(exclude)changelogs/fragments/.keep",
)
# Files that our tools leave in a clone.
TOOL_FILES = (".venv/bin/python", "daemon/.mypy_cache/x.json", "daemon/build/lib/x.py", "daemon/src/ssod.egg-info/PKG-INFO", "reports/logs/unit.log")
# Files that people keep in a clone.
PRIVATE_FILES = (
    ".vault-password",
    "inventories/production/hosts.yml",
    "inventories/standby/group_vars/all/passwords.yml",
    "my-environment/hosts.yml",
    "passphrase",
    "playbooks/group_vars/all.yml",
    "roles/server/vars/vault.yml",
)


@pytest.fixture
def clone(tmp_path: Path) -> Path:
    """A clone of the last commit, with private files and with the link that `scripts/demo` and `scripts/test` create."""
    clone = tmp_path / "my clone"
    subprocess.run(["git", "clone", "--quiet", PROJECT, clone], check=True)
    for name in PRIVATE_FILES:
        (clone / name).parent.mkdir(parents=True, exist_ok=True)
        (clone / name).write_text("ansible_become_password: hunter2\n")
    subprocess.run(["bash", "-c", "source scripts/_setup.sh; collection_link"], cwd=clone, check=True)
    return clone


def run(directory: Path, home: Path, *command: str | Path) -> str:
    """Run a command as a person would in a shell."""
    environment = {name: value for name, value in os.environ.items() if not name.startswith("ANSIBLE_")}
    environment |= {"HOME": str(home), "PATH": f"{Path(sys.executable).parent}:{os.environ['PATH']}"}
    result = subprocess.run(command, cwd=directory, env=environment, capture_output=True, text=True, check=False)
    assert result.returncode == 0, result.stdout + result.stderr
    return result.stdout


def expected_files(clone: Path) -> set[str]:
    return {"MANIFEST.json", "FILES.json", *run(clone, clone, "git", "ls-files", *PUBLISHED).splitlines()}


def installed_files(home: Path) -> set[str]:
    return {str(path.relative_to(home / INSTALLED)) for path in (home / INSTALLED).rglob("*") if path.is_file()}


def test_no_page_or_script_installs_or_builds_from_a_working_tree() -> None:
    """A command either installs from git, or builds in a new clone."""
    pattern = r"ansible-galaxy collection (install|build) "
    lines = subprocess.check_output(["git", "grep", "-E", pattern, "*.md", "scripts", ".github"], cwd=PROJECT, text=True).splitlines()
    assert [line for line in lines if not re.search(r'install .*"git\+file://|git clone \. (\S+) && ansible-galaxy collection build \1', line)] == []


@pytest.mark.slow
def test_two_scripts_complete_one_virtual_environment_that_an_interrupted_run_has_left(clone: Path) -> None:
    subprocess.run([sys.executable, "-m", "venv", "--without-pip", clone / ".venv"], check=True)
    command = ["bash", "-c", 'source scripts/_setup.sh; need_python; use_packages daemon/requirements-build.txt; python -c "import flit_core"']
    scripts = [subprocess.Popen(command, cwd=clone, stderr=subprocess.PIPE, text=True) for _index in range(2)]
    printed = "".join(each.communicate()[1] for each in scripts)
    assert [each.returncode for each in scripts] == [0, 0], printed
    assert printed.count("install the Python packages") == 1


@pytest.mark.slow
def test_collection_installs_without_galaxy_and_needs_no_other(clone: Path, tmp_path: Path) -> None:
    (command,) = re.findall(r"^ansible-galaxy .*--offline.*", (clone / "docs/operations/control-node.md").read_text(), re.MULTILINE)
    run(clone, tmp_path, "sh", "-ec", command)
    assert installed_files(tmp_path) == expected_files(clone)
    assert "community." not in "".join(path.read_text() for path in clone.glob("roles/*/tasks/**/*.yml"))


@pytest.mark.slow
def test_tarball_contains_exactly_the_published_files(clone: Path, tmp_path: Path) -> None:
    run(clone, tmp_path, "git", "clone", ".", tmp_path / "build")
    run(clone, tmp_path, "ansible-galaxy", "collection", "build", tmp_path / "build")
    (tarball,) = clone.glob("holdfast-sso-*.tar.gz")
    with tarfile.open(tarball) as tar:
        assert {member.name for member in tar if not member.isdir()} == expected_files(clone)


@pytest.mark.slow
@pytest.mark.parametrize("source", ["tarball", "git"])
def test_installed_plugins_have_the_files_that_they_share_with_ssod(source: str, clone: Path, tmp_path: Path) -> None:
    """They are links to daemon/src. A module gets as far as its connection only if Ansible has packed their content."""
    shared = {path.relative_to(clone): path.read_bytes() for path in (clone / "plugins").rglob("*.py") if path.is_symlink()}
    if source == "tarball":
        run(clone, tmp_path, "ansible-galaxy", "collection", "build")
    (package,) = clone.glob("holdfast-sso-*.tar.gz") if source == "tarball" else [f"git+file://{clone}"]
    run(tmp_path, tmp_path, "ansible-galaxy", "collection", "install", "--no-deps", package)
    shutil.rmtree(clone)
    assert shared
    assert {name: (tmp_path / INSTALLED / name).read_bytes() for name in shared} == shared
    options = {"socket": "absent.sock", "path": f"{tmp_path}/backup.age", "passphrase": "a passphrase that is long enough"}
    task = {"holdfast.sso.master_secret_backup": options, "register": "backup", "failed_when": "backup.problem != 'ssod-unreachable'"}
    (tmp_path / "play.json").write_text(json.dumps([{"hosts": "localhost", "gather_facts": False, "tasks": [task]}]))
    run(tmp_path, tmp_path, "ansible-playbook", "play.json")


@pytest.mark.slow
def test_install_from_a_working_tree_leaves_out_the_files_of_tools(clone: Path, tmp_path: Path) -> None:
    """The README of the first release showed this command."""
    run(clone, tmp_path, "git", "clean", "--force", "-d")
    for name in TOOL_FILES:
        (clone / name).parent.mkdir(parents=True, exist_ok=True)
        (clone / name).touch()
    run(clone, tmp_path, "ansible-galaxy", "collection", "install", "--offline", ".")
    assert installed_files(tmp_path) == expected_files(clone)


@pytest.mark.slow
@pytest.mark.parametrize("page", ["README.md", "docs/guide/tutorial.md", "docs/operations/upgrade.md"])
def test_first_commands_of_a_page_install_exactly_the_published_files(page: str, clone: Path, tmp_path: Path) -> None:
    installed = tmp_path / INSTALLED
    commands = re.findall(r"^(?:ansible-galaxy|cp -r \S*inventories).*", (clone / page).read_text(), re.MULTILINE)
    run(clone, tmp_path, "sh", "-ec", "\n".join(commands).replace("COMMIT", run(clone, tmp_path, "git", "rev-parse", "HEAD").strip()))
    assert installed_files(tmp_path) == expected_files(clone)
    shutil.rmtree(clone)
    for example in ("cluster", "embedded", "standby"):
        assert "play #" in run(tmp_path, tmp_path, "ansible-playbook", "holdfast.sso.site", "--list-hosts", "-i", installed / "inventories" / example)
        assert f"sso_environment = {example}" in run(tmp_path, tmp_path, "ansible-inventory", "--graph", "--vars", "-i", installed / "inventories" / example)


@pytest.mark.slow
def test_installed_daemon_follows_the_guide_for_laptops(clone: Path, tmp_path: Path) -> None:
    """uv builds a wheel from the git URL, and installs that."""
    tools = {"UV_TOOL_DIR": str(tmp_path / "tools"), "UV_TOOL_BIN_DIR": str(tmp_path / "bin"), "ANSIBLE_COLLECTIONS_PATH": str(clone / "collections")}
    environment = os.environ | tools | {"PATH": f"{tmp_path}/tools/ssod/bin:{Path(sys.executable).parent}:{os.environ['PATH']}", "no_proxy": "127.0.0.1"}
    install = [sys.executable, "-m", "uv", "tool", "install", "--python", sys.executable, "--with", "hvac", f"git+{PROJECT.as_uri()}#subdirectory=daemon"]
    subprocess.run(install, env=os.environ | tools, cwd=tmp_path, check=True)
    (commands,) = re.findall(r"```sh\n(.*?)```", (PROJECT / "docs/guide/laptop.md").read_text(encoding="utf-8"), re.DOTALL)
    with subprocess.Popen([tmp_path / "bin/ssod", "--dev"], stdout=subprocess.PIPE, text=True, cwd=tmp_path) as server:
        try:
            variables = "".join(itertools.takewhile(lambda line: line.startswith("export"), server.stdout))
            done = subprocess.run(["sh", "-ec", variables + commands], env=environment, cwd=tmp_path, input="", capture_output=True, text=True, check=False)
        finally:
            server.terminate()
    expected = ["$REDACTED$", "correct horse"]
    assert (done.returncode, re.findall(r"correct horse|\$REDACTED\$", done.stdout), server.returncode) == (0, expected, 0), done.stdout + done.stderr
