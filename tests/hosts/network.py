"""The network of one environment: a free /24 range, a bridge, access to other networks, and the ports of its machines."""

from __future__ import annotations

import ipaddress
import json
import os
from collections.abc import Iterable
from pathlib import Path

from .errors import SetupError
from .system import run

Network = ipaddress.IPv4Network


def free_number(taken: Iterable[int]) -> int:
    """The first N for which no other environment and no route of this machine uses 10.77.N.0/24."""
    routes = [Network(row["dst"], strict=False) for row in _ip("-4", "route", "show", "table", "all") if _is_range(row)]
    addresses = {int(number) for number in taken}
    for number in range(1, 255):
        if number not in addresses and not any(network_of(number).overlaps(route) for route in routes):
            return number
    raise SetupError(
        "no free network in 10.77.1.0/24 to 10.77.254.0/24: a route of this machine covers them (ip route show), or "
        "254 environments exist (testhosts list); remove one with `testhosts down ENV`"
    )


def network_of(number: int) -> Network:
    """The address range of environment number N."""
    return Network(f"10.77.{number}.0/24")


def ipv6_of(address: str) -> ipaddress.IPv6Address:
    """The IPv6 address of the host with 10.77.N.M: fd77:0:0:N::M."""
    number, last = address.split(".")[2:]
    return ipaddress.IPv6Address(f"fd77:0:0:{number}::{last}")


def create_bridge(bridge: str, number: int) -> bool:
    """Create the bridge and the access to other networks, if they are missing. True if anything was missing."""
    changed = False
    network = network_of(number)
    if not exists(bridge):
        # Give the bridge a fixed MAC address. Otherwise, it has the lowest address of its ports, and gets another one when the host with
        # this address loses its power. For some seconds, the other hosts could then not reach this machine, exactly when they need it to
        # fence that host.
        own = f"02:00:{network[1].packed.hex(':')}"
        run(["ip", "link", "add", bridge, "address", own, "type", "bridge"])
        changed = True
    address = f"{network[1]}/{network.prefixlen}"
    if address not in run(["ip", "-4", "-o", "address", "show", "dev", bridge]).stdout:
        run(["ip", "address", "add", address, "dev", bridge])
        changed = True
    # This may fail on a machine without IPv6. The hosts can still be reached with IPv4.
    run(["ip", "address", "replace", f"{ipv6_of(str(network[1]))}/64", "dev", bridge, "nodad"], check=False)
    run(["ip", "link", "set", bridge, "up"])
    # `down` does not switch this off, because other environments or programs may need it.
    Path("/proc/sys/net/ipv4/ip_forward").write_text("1")
    for table, chain, rule in _rules(bridge, network):
        if run(["iptables", "-w", "-t", table, "-C", chain, *rule], check=False).returncode != 0:
            run(["iptables", "-w", "-t", table, "-I", chain, *rule])
            changed = True
    return changed


def remove_bridge(bridge: str, number: int | None) -> None:
    """Delete everything that `create_bridge` created, and every port that is still connected."""
    for row in _ip("link", "show", "master", bridge) if exists(bridge) else []:
        delete(row["ifname"])
    delete(bridge)
    if number is not None:
        for table, chain, rule in _rules(bridge, network_of(number)):
            while run(["iptables", "-w", "-t", table, "-D", chain, *rule], check=False).returncode == 0:
                pass


def exists(interface: str) -> bool:
    """Whether this machine has an interface with this name."""
    return Path("/sys/class/net", interface).exists()


def delete(interface: str) -> None:
    """Delete an interface if it exists. It may also disappear by itself meanwhile."""
    if exists(interface):
        run(["ip", "link", "delete", interface], check=False)


def bridge_of(interface: str) -> str | None:
    """The bridge that a port is connected to."""
    master = Path("/sys/class/net", interface, "master")
    return Path(os.readlink(master)).name if master.is_symlink() else None


def plug(interface: str, bridge: str) -> None:
    """Connect a port to the bridge."""
    run(["ip", "link", "set", interface, "master", bridge])


def unplug(interface: str) -> None:
    """Disconnect a port from the bridge. The host still sees a carrier, as with a dead switch."""
    run(["ip", "link", "set", interface, "nomaster"])


def _rules(bridge: str, network: Network) -> list[tuple[str, str, list[str]]]:
    mark = ["-m", "comment", "--comment", f"holdfast-testhosts {bridge}"]
    return [
        ("nat", "POSTROUTING", ["-s", str(network), "!", "-d", str(network), *mark, "-j", "MASQUERADE"]),
        # Needed because a container engine on this machine sets the policy of FORWARD to DROP.
        ("filter", "FORWARD", ["-i", bridge, *mark, "-j", "ACCEPT"]),
        ("filter", "FORWARD", ["-o", bridge, *mark, "-j", "ACCEPT"]),
    ]


def _is_range(row: dict[str, str]) -> bool:
    return row.get("dst", "default")[0].isdigit()


def _ip(*arguments: str) -> list[dict[str, str]]:
    rows: list[dict[str, str]] = json.loads(run(["ip", "-json", *arguments]).stdout or "[]")
    return rows
