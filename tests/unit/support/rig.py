# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs a module's main() with a fake ssod on a real unix socket, and reads its output."""

from __future__ import annotations

import contextlib
import http.server
import importlib
import io
import json
import socketserver
import threading
import typing as t
from unittest.mock import patch

from ansible.module_utils._internal import _secrets
from ansible.module_utils.testing import patch_module_args
from ansible_collections.holdfast.sso.tests.unit.support import openapi_check
from ansible_collections.holdfast.sso.tests.unit.support.fake_ssod import FakeSsod, media_type


class Outcome(dict[str, t.Any]):
    """The result of a module, with everything that it printed. `hidden` has the values that it asks the controller to hide."""

    def __init__(self, output: str, exit_code: int) -> None:
        super().__init__(json.loads(output))
        self.hidden = set(self.pop("_ansible_new_secrets", ()))
        # It is the controller that hides the options with no_log.
        arguments = self.get("invocation", {}).get("module_args", {})
        arguments.update({name: "$REDACTED$" for name, value in arguments.items() if isinstance(value, str) and value.strip() in self.hidden})
        self.output = json.dumps(self)
        self.exit_code = exit_code

    @property
    def changed(self) -> bool:
        assert not self.failed, self["msg"]
        return self["changed"]

    @property
    def failed(self) -> bool:
        return self.exit_code != 0


def without_hidden_values() -> t.ContextManager[object]:
    """Ansible has no public way to forget the secrets that an earlier module has registered in this process."""
    return patch.dict(vars(_secrets._secret_masker), vars(_secrets.SecretMasker()))


def run_module(name: str, /, check: bool = False, **options: t.Any) -> Outcome:
    module = importlib.import_module(f"ansible_collections.holdfast.sso.plugins.modules.{name}")
    arguments = {
        "_ansible_check_mode": check,
        "_ansible_diff": True,
        "_ansible_inject_invocation": True,
        **options,
    }
    stdout = io.StringIO()
    exit_code = -1
    # An earlier test may have loaded Ansible's controller. The controller would intercept a module's warnings and print each only once.
    as_managed_host = patch("ansible.module_utils._internal.is_controller", False)
    # A real module has a process of its own, without the warnings of earlier ones.
    without_warnings = patch.dict("ansible.module_utils.common.warnings._global_warnings", clear=True)
    with as_managed_host, without_warnings, without_hidden_values(), patch_module_args(arguments), contextlib.redirect_stdout(stdout):
        try:
            module.main()
        except SystemExit as exit_:
            exit_code = int(exit_.code or 0)
    return Outcome(stdout.getvalue(), exit_code)


class Rig:
    """A fake ssod, its socket, and the modules that use it."""

    def __init__(self, ssod: FakeSsod, socket_path: str) -> None:
        self.ssod = ssod
        self.socket_path = socket_path
        # The output of all modules. It must not contain any secret.
        self.output = ""

    def run(self, name: str, /, check: bool = False, **options: t.Any) -> Outcome:
        outcome = run_module(name, check=check, **{"socket": self.socket_path, **options})
        self.output += outcome.output
        self.ssod.assert_matches_openapi()
        return outcome

    def assert_idempotent(self, name: str, /, **options: t.Any) -> tuple[Outcome, Outcome]:
        """Run the module in check mode and then normally, and both once more. Only the first normal run changes anything, and check mode
        predicts it.
        """
        before = self.ssod.snapshot(), self.ssod.mastership
        prediction = self.run(name, check=True, **options)
        assert prediction.changed
        assert (self.ssod.snapshot(), self.ssod.mastership) == before
        assert self.ssod.write_requests() == []

        result = self.run(name, **options)
        assert result.changed
        after = self.ssod.snapshot(), self.ssod.mastership
        writes = self.ssod.write_requests()

        assert not self.run(name, check=True, **options).changed
        second_result = self.run(name, **options)
        assert not second_result.changed
        assert second_result["diff"]["before"] == second_result["diff"]["after"]
        assert (self.ssod.snapshot(), self.ssod.mastership) == after
        assert writes
        return prediction, result


class _Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    server: _UnixServer

    def answer(self) -> None:
        content = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        assert bool(content) == (self.headers.get("Content-Type") == "application/json")
        self.server.ssod.needs_replica = "Holdfast-Replicated" in self.headers
        status, document = self.server.ssod.handle(self.command, self.path, content)
        payload = json.dumps(document).encode()
        self.send_response(status)
        self.send_header("Content-Type", media_type(status))
        self.send_header("Content-Length", str(len(payload)))
        self.end_headers()
        self.wfile.write(payload)

    do_GET = do_POST = do_PUT = do_DELETE = answer

    def log_message(self, *_unused: t.Any) -> None:
        """A unix socket has no client address to log."""


class _UnixServer(socketserver.ThreadingMixIn, socketserver.UnixStreamServer):
    daemon_threads = True

    def __init__(self, path: str, ssod: FakeSsod) -> None:
        super().__init__(path, _Handler)
        self.ssod = ssod


@contextlib.contextmanager
def listening(ssod: FakeSsod, path: str) -> t.Iterator[None]:
    """The fake ssod behind a real unix socket."""
    openapi_check.description()  # this takes a second, which must not count for the time limit of a request
    server = _UnixServer(path, ssod)
    thread = threading.Thread(target=server.serve_forever, kwargs={"poll_interval": 0.01})
    thread.start()
    try:
        yield
    finally:
        server.shutdown()
        thread.join()
        server.server_close()
    ssod.assert_matches_openapi()
