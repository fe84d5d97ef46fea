# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A port is open with and without a listener. The scenario `distributions` tests real firewalls."""

from __future__ import annotations

import socket

from ansible_collections.holdfast.sso.plugins.module_utils._host.ports import probe_ports


def test_a_port_is_open_whether_or_not_a_program_listens() -> None:
    with socket.create_server(("127.0.0.1", 0)) as listening, socket.socket() as silent, socket.socket(type=socket.SOCK_DGRAM) as udp:
        silent.bind(("127.0.0.1", 0))
        udp.bind(("127.0.0.1", 0))
        tests = [(listening, "tcp"), (silent, "tcp"), (udp, "udp")]
        assert probe_ports([{"host": "127.0.0.1", "port": each.getsockname()[1], "protocol": protocol} for each, protocol in tests]) == ["", "", ""]


def test_a_name_without_an_address_is_reported() -> None:
    assert probe_ports([{"host": "two..dots", "port": 1, "protocol": "tcp"}]) == ["this name has no address there"]
