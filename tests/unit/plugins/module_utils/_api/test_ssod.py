# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The modules' client for ssod: which answers mean "absent", which are errors, and whether the errors are readable."""

from __future__ import annotations

import os
import pwd
import socket
import struct
import threading
import typing as t

import pytest
from ansible_collections.holdfast.sso.plugins.module_utils._api import client as _ssod
from ansible_collections.holdfast.sso.tests.unit.support.fake_ssod import FakeSsod, Problem, Undescribed
from ansible_collections.holdfast.sso.tests.unit.support.rig import Rig


@pytest.fixture
def api(rig: Rig) -> _ssod.SsodClient:
    return _ssod.SsodClient(rig.socket_path)


def test_get_returns_the_json_document(api: _ssod.SsodClient) -> None:
    assert api.get("master")["this_server"] == "m1"


def test_name_with_invalid_unicode_is_refused(api: _ssod.SsodClient, ssod: FakeSsod) -> None:
    """Ansible creates such a name from bytes that are not valid text, and YAML from an escape sequence."""
    with pytest.raises(_ssod.SsodError, match="half of a surrogate pair"):
        api.get("applications", "M\udcfcller")
    assert ssod.calls == []


@pytest.mark.parametrize(
    ("path", "answer"),
    [
        ("applications/a", Problem(404, "application-not-found")),
        ("applications/a/config/b", Problem(404, "config-not-found")),
        ("applications/a", Undescribed(Problem(404, "server-not-found"), "ssod has no route that reads one server")),
    ],
)
def test_404_for_an_object_means_absent(api: _ssod.SsodClient, ssod: FakeSsod, path: str, answer: Problem | Undescribed) -> None:
    """The problem in the answer must say that this object was not found."""
    ssod.overrides[f"GET /v1/{path}"] = answer
    assert api.find(*path.split("/")) is None


@pytest.mark.parametrize(("status", "name"), [(404, "no-such-path"), (403, "forbidden"), (503, "database-unavailable")])
def test_other_errors_do_not_mean_absent(api: _ssod.SsodClient, ssod: FakeSsod, status: int, name: str) -> None:
    """An unknown path, a refused caller or any other problem is an error. It never means "absent"."""
    problem = Problem(status, name)
    ssod.overrides["GET /v1/applications/a"] = Undescribed(problem, "a path that ssod lacks") if name == "no-such-path" else problem
    with pytest.raises(_ssod.SsodRefusal) as raised:
        api.find("applications", "a")
    assert raised.value.problem == name


def test_names_are_escaped_in_urls(api: _ssod.SsodClient, ssod: FakeSsod) -> None:
    """A name cannot change the rest of the address."""
    with pytest.raises(_ssod.SsodRefusal):
        api.delete("applications", "../secret?x=/ é", dry_run=True)
    assert ssod.calls == [("DELETE", "/v1/applications/..%2Fsecret%3Fx%3D%2F%20%C3%A9?dry_run=true", None)]


def test_error_message_includes_conditions_and_next_step(api: _ssod.SsodClient, ssod: FakeSsod) -> None:
    """One line contains the problem, every failed condition, and the next step."""
    conditions = ["no keyring", "not a standby."]
    ssod.overrides["POST /v1/master/activate"] = Problem(409, "activation-refused", "m2 cannot be active", conditions)
    with pytest.raises(_ssod.SsodRefusal) as raised:
        api.post("master", "activate", body={})
    assert raised.value.full_message() == ("m2 cannot be active. (1) no keyring. (2) not a standby. Next: mend activation-refused.")
    assert raised.value.tracking_id == "t-1"


def test_error_message_does_not_repeat_conditions() -> None:
    """Conditions that are already in the detail are not repeated."""
    refusal = _ssod.SsodRefusal(409, {"detail": "m2 cannot: no keyring; no disk", "conditions": ["no keyring", "no disk"]})
    assert refusal.full_message() == "m2 cannot: no keyring; no disk."
    assert refusal.conditions == ["no keyring", "no disk"]


def test_error_without_details_reports_the_status_code() -> None:
    """The answer contains only a status."""
    assert _ssod.SsodRefusal(500, {"status": 500}).full_message() == "ssod answered 500."


def test_missing_socket_error_says_what_to_do(tmp_path: t.Any) -> None:
    """The message contains the path and the next step."""
    with pytest.raises(_ssod.SsodUnreachable) as raised:
        _ssod.SsodClient(str(tmp_path / "no.sock")).get("status")
    assert raised.value.full_message() == (f"there is no socket {tmp_path / 'no.sock'}. Next: is ssod running on this host? systemctl status ssod.")


def test_socket_without_a_listener_is_reported(rig: Rig) -> None:
    """A socket file that a stopped daemon left behind has another message than a missing one."""
    left = os.path.join(os.path.dirname(rig.socket_path), "left.sock")
    stopped = socket.socket(socket.AF_UNIX)
    stopped.bind(left)
    stopped.close()
    with pytest.raises(_ssod.SsodUnreachable, match="nothing is listening"):
        _ssod.SsodClient(left).get("status")


def test_denied_socket_access_suggests_another_user() -> None:
    """Permission denied means that the task has the wrong user, and not that the daemon fails."""
    error = _ssod._ssod_connection_error("/run/ssod/ssod.sock", PermissionError(13, "denied"))
    assert "may not open" in error.detail
    assert "become_user" in error.next_step


def test_too_long_socket_path_is_reported() -> None:
    """The kernel refuses the path, and the client reports its own error."""
    with pytest.raises(_ssod.SsodUnreachable, match="cannot be used"):
        _ssod.SsodClient("/" + "x" * 200).get("status")


@pytest.mark.parametrize(
    "answer",
    [
        b"HTTP/1.1 502 Bad Gateway\r\nContent-Length: 17\r\n\r\n<html>hello</html",
        b"HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\n[]",
        b"HTTP/1.1 302 Found\r\nContent-Length: 0\r\n\r\n",
    ],
)
def test_unexpected_answer_is_reported_without_its_content(rig: Rig, answer: bytes) -> None:
    """Another program may use the socket."""
    with serve_response(rig, answer) as path, pytest.raises(_ssod.SsodUnexpectedResponse) as raised:
        _ssod.SsodClient(path).get("status")
    assert "hello" not in raised.value.full_message()
    assert "/bin/ssod --version" in raised.value.next_step  # ssoctl has no such option


@pytest.mark.parametrize("answer", [b"", b"HTTP/1.1 200 OK\r\nContent-Length: 100\r\n\r\n{", b"nonsense\r\n\r\n"])
def test_lost_answer_error_says_that_the_request_may_have_succeeded(rig: Rig, answer: bytes) -> None:
    """After the request was sent, it is unknown whether it was carried out."""
    with serve_response(rig, answer) as path, pytest.raises(_ssod.SsodResponseLost, match="may have been carried out"):
        _ssod.SsodClient(path).post("secret", "generate", body={"secret": "canary"})


def test_request_without_an_answer_times_out(rig: Rig) -> None:
    """A daemon that accepts a connection but does not answer cannot block the task for ever."""
    path = os.path.join(os.path.dirname(rig.socket_path), "silent.sock")
    with socket.socket(socket.AF_UNIX) as silent:
        silent.bind(path)
        silent.listen()
        with pytest.raises(_ssod.SsodResponseLost, match=r"within 0\.05 s"):
            _ssod.SsodClient(path).post("master", "activate", body={}, timeout=0.05)


class serve_response:
    """Another program on a socket: it reads a request, sends a prepared answer, and closes the connection."""

    def __init__(self, rig: Rig, answer: bytes) -> None:
        self._path = os.path.join(os.path.dirname(rig.socket_path), "other.sock")
        self._answer = answer
        self._listener = socket.socket(socket.AF_UNIX)
        self._listener.bind(self._path)
        self._listener.listen()
        self._thread = threading.Thread(target=self._serve)

    def _serve(self) -> None:
        connection, _unused = self._listener.accept()
        with connection:
            connection.recv(65536)
            connection.sendall(self._answer)

    def __enter__(self) -> str:
        self._thread.start()
        return self._path

    def __exit__(self, *_unused: t.Any) -> None:
        self._thread.join()
        self._listener.close()


class PeerRecorder:
    """Reports the Unix user and groups of a connection as the kernel returns them to ssod."""

    def __init__(self, path: str) -> None:
        self.seen: list[tuple[int, int]] = []
        self._listener = socket.socket(socket.AF_UNIX)
        self._listener.bind(path)
        os.chmod(path, 0o666)
        self._listener.listen()

    def record_peer(self) -> None:
        connection, _unused = self._listener.accept()
        with connection:
            _pid, uid, gid = struct.unpack("3i", connection.getsockopt(socket.SOL_SOCKET, socket.SO_PEERCRED, 12))
            self.seen.append((uid, gid))  # before the connection closes, because the client returns then


@pytest.mark.needs("root")
def test_root_connects_as_the_given_caller(rig: Rig) -> None:
    """ssod sees the given caller and not root. Afterwards the module is root again, with its own groups."""
    os.chmod(os.path.dirname(rig.socket_path), 0o711)
    path = os.path.join(os.path.dirname(rig.socket_path), "peer.sock")
    recorder, nobody, groups = PeerRecorder(path), pwd.getpwnam("nobody"), os.getgroups()
    with pytest.raises(_ssod.SsodResponseLost):
        threading.Thread(target=recorder.record_peer).start()
        _ssod.SsodClient(path, "nobody").get("status")
    assert recorder.seen == [(nobody.pw_uid, nobody.pw_gid)]
    assert (os.geteuid(), os.getegid(), os.getgroups()) == (0, os.getgid(), groups)


@pytest.mark.needs("root")
def test_only_root_can_name_another_caller() -> None:
    """An ordinary user who names another caller gets an error with the next step."""
    with _ssod.impersonate_unix_user("nobody"), pytest.raises(_ssod.SsodUnreachable) as raised, _ssod.impersonate_unix_user("daemon"):
        pass
    assert raised.value.problem == "caller-needs-root"
    assert "become: true" in raised.value.next_step


def test_unknown_caller_is_named_in_the_error(rig: Rig) -> None:
    """If the host does not have the caller's user, the module fails and names this user."""
    result = rig.run("server_info", caller="no-such-user")
    assert result.failed
    assert "this host has no Unix user no-such-user" in result["msg"]


def test_current_user_is_accepted_as_caller(rig: Rig) -> None:
    """This needs no root rights."""
    assert not rig.run("server_info", caller=pwd.getpwuid(os.geteuid()).pw_name).failed
