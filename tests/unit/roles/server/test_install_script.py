# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The script install-ssod, with the real pip. It takes only the index from the host's settings for pip."""

from __future__ import annotations

import ensurepip
import hashlib
import os
import pathlib
import shutil
import subprocess
import sys
import sysconfig
import tarfile
import zipfile

import pytest

SCRIPT = pathlib.Path(__file__).resolve().parents[4] / "roles/server/files/install-ssod"
pytestmark = pytest.mark.slow


def find_pip_wheel() -> pathlib.Path:
    """Debian keeps the wheel outside the package ensurepip."""
    folder = sysconfig.get_config_var("WHEEL_PKG_DIR") or pathlib.Path(ensurepip.__file__).with_name("_bundled")
    return max(pathlib.Path(folder).glob("pip-*.whl"))


def make_wheel(folder: pathlib.Path, name: str) -> pathlib.Path:
    folder.mkdir(parents=True, exist_ok=True)
    path = folder / f"{name}-1.0-py3-none-any.whl"
    with zipfile.ZipFile(path, "w") as wheel:
        wheel.writestr(f"{name}.py", "import os, sys\ndef main(): print(sys.argv[1:], os.environ['a.b'])")
        wheel.writestr(f"{name}-1.0.dist-info/entry_points.txt", f"[console_scripts]\n{'ssoctl' if name == 'ssod' else name} = {name}:main\n")
        wheel.writestr(f"{name}-1.0.dist-info/METADATA", f"Metadata-Version: 2.1\nName: {name}\nVersion: 1.0\n")
        wheel.writestr(f"{name}-1.0.dist-info/WHEEL", "Wheel-Version: 1.0\nRoot-Is-Purelib: true\nTag: py3-none-any\n")
        wheel.writestr(f"{name}-1.0.dist-info/RECORD", "")
    return path


class Host:
    """Has a wheelhouse, and an index with the only dependency of ssod."""

    def __init__(self, folder: pathlib.Path, install_from: str) -> None:
        self.folder, self.install_from, self.target = folder, install_from, folder / "target"
        self.index = (folder / "index").as_uri()
        self.dependency = make_wheel(folder / "index/dependency", "dependency")
        self.dependency.with_name("index.html").write_text(f'<!DOCTYPE html><a href="{self.dependency.name}">wheel</a>')
        lock = folder / "requirements.txt"
        lock.write_text(f"dependency==1.0 --hash=sha256:{hashlib.sha256(self.dependency.read_bytes()).hexdigest()}\n")
        members = [find_pip_wheel(), make_wheel(folder, "ssod"), lock, *([self.dependency] if install_from == "wheelhouse" else [])]
        (self.target / ".wheels").mkdir(parents=True)
        with tarfile.open(self.target / ".wheels/wheelhouse.tar", "w", dereference=True) as archive:
            for member in members:
                archive.add(member, member.name)

    def install(self, pip_settings: str, index_url: str = "") -> subprocess.CompletedProcess[str]:
        (self.folder / "pip.conf").write_text(f"[global]\n{pip_settings}\n")
        environment = {
            "PATH": f"{self.folder}:{os.defpath}",
            "HOME": str(self.folder),
            "PIP_CONFIG_FILE": str(self.folder / "pip.conf"),
            "PIP_PREFIX": str(self.folder / "elsewhere"),
            "TARGET": str(self.target),
            "CHECKSUM": "complete",
            "PYTHON": sysconfig.get_python_version(),
            "INTERPRETER": sys.executable,
            "INSTALL_FROM": self.install_from,
            "INDEX_URL": index_url,
        }
        return subprocess.run(["sh", SCRIPT], env=environment, capture_output=True, text=True, check=False)

    def is_installed(self) -> bool:
        can_import = subprocess.run([self.target / "bin/python", "-I", "-c", "import dependency, ssod"], capture_output=True, check=False).returncode == 0
        return can_import and (self.target / ".wheelhouse").exists()


@pytest.mark.parametrize("install_from", ["wheelhouse", "index"])
def test_settings_of_the_host_do_not_move_the_packages(tmp_path: pathlib.Path, install_from: str) -> None:
    host = Host(tmp_path, install_from)
    done = host.install(f"index-url = {host.index}\nuser = true\ntarget = {tmp_path}/elsewhere\nno-binary = :all:")
    assert done.returncode == 0 and host.is_installed(), done.stderr


def test_ssod_gets_the_python_that_its_wheels_are_for(tmp_path: pathlib.Path) -> None:
    """Ansible uses the newest Python that it finds, and python3 may be another one."""
    host = Host(tmp_path, "wheelhouse")
    (tmp_path / "python3").symlink_to("/bin/false")
    done = host.install("")
    assert done.returncode == 0 and host.is_installed(), done.stderr


def test_index_of_the_inventory_replaces_that_of_the_host(tmp_path: pathlib.Path) -> None:
    host = Host(tmp_path, "index")
    done = host.install(f"index-url = {(tmp_path / 'missing').as_uri()}", index_url=host.index)
    assert done.returncode == 0 and host.is_installed(), done.stderr


def test_ssoctl_says_that_its_python_is_gone_and_the_next_installation_repairs_it(tmp_path: pathlib.Path) -> None:
    def run_ssoctl() -> subprocess.CompletedProcess[str]:
        return subprocess.run([host.target / "bin/ssoctl", "a b", ""], env={"a.b": "kept"}, capture_output=True, text=True, check=False)

    host = Host(tmp_path, "wheelhouse")
    shutil.copytree(host.target / ".wheels", tmp_path / "wheels")
    host.install("")
    (host.target / "bin/python").unlink()
    (host.target / "bin/python").symlink_to(tmp_path / "removed")
    assert "is gone, as after an upgrade of the distribution" in run_ssoctl().stderr
    shutil.copytree(tmp_path / "wheels", host.target / ".wheels")
    assert (host.install("").returncode, run_ssoctl().stdout) == (0, "['a b', ''] kept\n")


def test_package_with_another_checksum_is_not_installed(tmp_path: pathlib.Path) -> None:
    host = Host(tmp_path, "index")
    with zipfile.ZipFile(host.dependency, "a") as wheel:
        wheel.writestr("added.py", "")
    done = host.install(f"index-url = {host.index}")
    assert "DO NOT MATCH THE HASHES" in done.stderr
    assert done.returncode != 0 and not host.is_installed()
