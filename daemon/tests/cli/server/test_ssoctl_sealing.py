"""`ssoctl sealing` passes keys and PINs to systemd-creds through a pipe, and never replaces a key."""

from __future__ import annotations

import base64
import os
import stat
from pathlib import Path

import pytest
from ssoctl_harness import Ssoctl

# A fake systemd-creds. It records its arguments and its input, and writes `sealed:` and the input to the output file.
FAKE_SYSTEMD_CREDS = """#!/bin/sh
[ "$1" = encrypt ] || exec tail -c +8 "$3"
printf '%s\\n' "$@" > "$(dirname "$0")/arguments"
cat > "$(dirname "$0")/piped"
{ printf 'sealed:'; cat "$(dirname "$0")/piped"; } > "$6"
"""

FAILING_SYSTEMD_CREDS = "#!/bin/sh\ncat > /dev/null\necho 'no TPM2 device' >&2\necho half > \"$6\"\nexit 4\n"


@pytest.fixture
def programs(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """The directory for a fake systemd-creds. It needs no root, so the command may believe that it runs as root."""
    monkeypatch.setattr(os, "geteuid", lambda: 0)
    directory = tmp_path / "bin"
    directory.mkdir()
    monkeypatch.setenv("PATH", f"{directory}:/usr/bin:/bin")
    return directory


def install(programs: Path, script: str) -> None:
    program = programs / "systemd-creds"
    program.write_text(script)
    program.chmod(0o755)


def test_create_pipes_the_key_and_writes_a_private_file(programs: Path, ssoctl: Ssoctl, tmp_path: Path) -> None:
    install(programs, FAKE_SYSTEMD_CREDS)
    output = tmp_path / "key"
    assert ssoctl("sealing", "create", "--output", output).code == 0
    key = (programs / "piped").read_bytes()
    assert len(key) == 32
    arguments = (programs / "arguments").read_text().split()
    assert arguments[:5] == ["encrypt", "--name=sealing-key", "--with-key=auto", "--tpm2-pcrs=", "-"]
    assert output.read_bytes() == b"sealed:" + key
    assert stat.S_IMODE(output.stat().st_mode) == 0o600
    assert output.stat().st_nlink == 1
    assert not list(tmp_path.glob(".*.new"))


def test_create_binds_to_an_unused_pcr_if_systemd_cannot_open_a_key_without_one(
    programs: Path, ssoctl: Ssoctl, tmp_path: Path
) -> None:
    """As systemd 252 does with a TPM2."""
    refusal = f'[ "$1" = encrypt ] || grep -q tpm2-pcrs=21 {programs}/arguments || exit 1'
    install(programs, FAKE_SYSTEMD_CREDS.replace("#!/bin/sh\n", f"#!/bin/sh\n{refusal}\n"))
    assert ssoctl("sealing", "create", "--output", tmp_path / "key").code == 0
    assert "--tpm2-pcrs=21" in (programs / "arguments").read_text().split()


def test_create_passes_the_name_and_key_type_to_systemd_creds(programs: Path, ssoctl: Ssoctl, tmp_path: Path) -> None:
    install(programs, FAKE_SYSTEMD_CREDS)
    output = tmp_path / "sealing-key-host+tpm2.cred"
    assert ssoctl("sealing", "create", "--output", output, "--with-key", "host+tpm2").code == 0
    assert (programs / "arguments").read_text().split()[1:3] == ["--name=sealing-key-host+tpm2", "--with-key=host+tpm2"]


def test_pin_is_written_only_if_it_changed(programs: Path, ssoctl: Ssoctl, tmp_path: Path) -> None:
    """The PIN goes through a pipe, complete and without its line end. --check reports the change, but does not write."""
    install(programs, FAKE_SYSTEMD_CREDS)
    output, given = tmp_path / "sealing-pin.cred", tmp_path / "pin"
    given.write_text("1234\n")
    asked = ("sealing", "pin", "--output", output, "--pin-file", given)
    assert "would be made" in ssoctl(*asked, "--check").out
    assert not output.exists()
    assert "is made" in ssoctl(*asked).out
    assert (programs / "piped").read_text() == "1234"
    assert "1234" not in (programs / "arguments").read_text().replace(str(tmp_path), "")
    assert (programs / "arguments").read_text().split()[1] == "--name=sealing-pin"
    assert stat.S_IMODE(output.stat().st_mode) == 0o600
    assert ssoctl(*asked).out.endswith(" holds this PIN already: unchanged\n")
    given.write_text("5678\n")
    assert "would be made" in ssoctl(*asked, "--check").out
    assert "is made" in ssoctl(*asked).out
    assert (programs / "piped").read_text() == "5678"


def test_create_makes_a_different_key_each_time(programs: Path, ssoctl: Ssoctl, tmp_path: Path) -> None:
    install(programs, FAKE_SYSTEMD_CREDS)
    for name in ("one", "two"):
        ssoctl("sealing", "create", "--output", tmp_path / name)
    assert (tmp_path / "one").read_bytes() != (tmp_path / "two").read_bytes()


@pytest.mark.parametrize("dangling", [False, True])
def test_create_never_replaces_an_existing_key(programs: Path, ssoctl: Ssoctl, tmp_path: Path, dangling: bool) -> None:
    install(programs, FAKE_SYSTEMD_CREDS)
    output = tmp_path / "key"
    if dangling:
        output.symlink_to(tmp_path / "elsewhere")
    else:
        output.write_text("precious")
    result = ssoctl("sealing", "create", "--output", output)
    assert result.code == 2
    assert "exists already" in result.err
    assert not (programs / "piped").exists()
    assert dangling or output.read_text() == "precious"


def test_create_does_not_replace_a_key_that_appears_meanwhile(programs: Path, ssoctl: Ssoctl, tmp_path: Path) -> None:
    output = tmp_path / "key"
    install(programs, FAKE_SYSTEMD_CREDS + f"echo precious > {output}\n")
    assert ssoctl("sealing", "create", "--output", output).code == 2
    assert output.read_text() == "precious\n"


def test_create_leaves_no_file_if_systemd_creds_fails(programs: Path, ssoctl: Ssoctl, tmp_path: Path) -> None:
    install(programs, FAILING_SYSTEMD_CREDS)
    result = ssoctl("sealing", "create", "--output", tmp_path / "key")
    assert result.code == 2
    assert "no TPM2 device" in result.err
    assert sorted(path.name for path in tmp_path.iterdir()) == ["bin"]


@pytest.mark.usefixtures("programs")
def test_create_suggests_another_provider_without_systemd_creds(
    ssoctl: Ssoctl, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("PATH", str(tmp_path))
    result = ssoctl("sealing", "create", "--output", tmp_path / "key")
    assert result.code == 2
    assert 'provider = "file"' in result.err


def test_create_requires_root(ssoctl: Ssoctl, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(os, "geteuid", lambda: 1000)
    assert ssoctl("sealing", "create", "--output", tmp_path / "key").code == 3


# How real files of systemd-creds 252 begin: with the TPM2 and PCR 7, with the TPM2 alone, and with the host's key.
BOUND = "0c7cc07b117645919c4b0bea08bc20fe20000000010000000c000000100000008f0422879d0bb4191cc290330000000080000000000000000b002300"
UNBOUND = "0c7cc07b117645919c4b0bea08bc20fe20000000010000000c000000100000009f3a05c5b403b0cbcf323ce9000000000000000000000000ffff2300"
OF_HOST = "5a1c6a86df9d4096b1d5a65e0862f19a20000000010000000c00000010000000a461af67363ce9fedc1cf07a00000000de12fbe0372546dad03d6fe9"


@pytest.mark.parametrize(
    ("header", "new_content", "code", "is_replaced"),
    [(BOUND, "key", 0, True), (BOUND, "other", 2, False), (UNBOUND, "key", 0, False), (OF_HOST, "key", 0, False)],
)
def test_unbind_replaces_only_a_bound_key_and_only_by_one_that_opens(
    programs: Path, ssoctl: Ssoctl, header: str, new_content: str, code: int, is_replaced: bool
) -> None:
    file, before = programs / "sealing-key.cred", base64.b64encode(bytes.fromhex(header))
    file.write_bytes(before)
    decrypt = f'[ "$1" = encrypt ] || {{ [ "$3" = {file} ] && printf key || printf {new_content}; exit; }}'
    install(programs, FAKE_SYSTEMD_CREDS.replace("#!/bin/sh\n", f"#!/bin/sh\n{decrypt}\n"))
    result = ssoctl("sealing", "unbind", file)
    assert (result.code, bool(result.out), file.read_bytes()) == (code, is_replaced, b"sealed:key" if is_replaced else before)
