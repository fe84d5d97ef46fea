"""The environments and their files: starts and removes environments, and changes their hosts."""

from __future__ import annotations

import hashlib
import json
import os
import subprocess
from collections.abc import Callable, Iterable, Iterator, Sequence
from concurrent.futures import FIRST_EXCEPTION, ThreadPoolExecutor, wait
from contextlib import AbstractContextManager, contextmanager
from dataclasses import asdict, dataclass, replace
from pathlib import Path
from typing import Any

from . import access, bmc, cgroups, disks, images, machines, network
from .errors import HostFailed, UsageError
from .spec import HostSpec, Specification
from .system import (
    interrupted,
    lock,
    log_progress,
    mount_disk,
    mount_overlay,
    mounts_below,
    remove_tree,
    step,
    unmount_below,
    wait_until,
    write,
)

READY_TIMEOUT = 180.0
STOP_TIMEOUT = 90.0
# The last part of the addresses that a cluster may move between hosts.
FLOATING = (201, 202)
DEBIAN_OWN_ADDRESS = "127.0.1.1"
ALIAS_SUFFIX = "-via-bastion"
# What a team must set if ansible_host is only for ssh. The servers of a database cluster use its floating address.
TEAM_VARIABLES = {
    "sso_address": "{{ testhosts_host | holdfast.sso.host_port(sso_port | default(7443) | int) }}",
    "sso_cluster_link_address": "{{ testhosts_host }}",
    "sso_database_member_address": "{{ testhosts_host }}",
    "sso_database_host": "{{ hostvars[groups.sso_database[0]].testhosts_host if groups.sso_database | default([]) | length == 1 else '' }}",
}


@dataclass(frozen=True)
class Host:
    """One host of an environment. `machine` is its short name, which is unique on this machine. `image` is the source of its disk."""

    name: str
    release: str
    layers: tuple[str, ...]
    groups: tuple[str, ...]
    realtime: bool
    address: str
    machine: str
    disk: int | None = None
    ipv6: bool = False
    user: str = "root"
    password: str = ""
    sudoers: tuple[str, ...] = ()
    locale: str = ""
    priority: bool = False
    image: tuple[str, ...] = ()

    @property
    def port(self) -> str:
        """The outer end of its network cable. `_machine_name` keeps the name short enough, because nspawn would truncate it."""
        return f"vb-{self.machine}"


@dataclass(frozen=True)
class UpResult:
    """The changes that `up` made."""

    inventory: Path
    created: int
    started: int


def state_directory() -> Path:
    """The directory that contains all environments."""
    return Path(os.environ.get("HOLDFAST_TESTHOSTS_STATE", "/var/lib/holdfast-testhosts")).absolute()


class Environment:
    """One environment on disk. `env.json` lists its parts, and everything else is derived from them."""

    def __init__(self, name: str) -> None:
        self.name = name
        self.directory = state_directory() / name
        self.tag = hashlib.sha256(str(self.directory).encode()).hexdigest()[:8]
        self.bridge = f"hf-{self.tag}"
        self.number: int | None = None
        self.hosts: tuple[Host, ...] = ()
        self.redfish = False
        self.names = False
        self.team = False
        record = self.directory / "env.json"
        if record.exists():
            data = json.loads(record.read_text())
            self.number = data["number"]
            self.hosts = tuple(_read_host(row) for row in data["hosts"])
            self.redfish = data.get("redfish", False)
            self.names = data.get("names", False)
            self.team = data.get("team", False)

    # --- the whole environment

    def up(self, specs: Specification) -> UpResult:
        """Create and start everything that is missing."""
        self.redfish = self.redfish or specs.redfish
        self.names = self.names or specs.names
        if self.hosts and self.team != specs.team:
            raise UsageError(f"the option team changes the disks of {self.name!r}: run `testhosts down {self.name}` first")
        self.team = specs.team
        number = self._register_hosts(specs.hosts)
        pairs = sorted({(host.release, host.layers) for host in self.hosts if not host.image})
        built = dict(zip(pairs, _parallel(lambda pair: images.build_image(*pair), pairs), strict=True))
        self.hosts = tuple(host if host.image else replace(host, image=tuple(map(str, built[host.release, host.layers]))) for host in self.hosts)
        self._save()
        access.make_key(self.directory / "key", f"testhosts {self.name}")
        keys = {host.name: access.make_key(self._host_dir(host) / "ssh_host_ed25519_key", host.name) for host in self.hosts}
        known = [(host.name, f"{host.address},{network.ipv6_of(host.address)}", " ".join(keys[host.name].split()[:2])) for host in self.hosts]
        access.write_known_hosts(self.directory, known)
        if self.redfish:
            bmc.start(self.directory, str(network.network_of(number)[1]))
        absent = [host for host in self.hosts if not (self._host_dir(host) / "prepared").exists()]
        stopped = [host for host in self.hosts if not machines.is_on(self._root(host))]
        _parallel(self._start, self.hosts)
        return UpResult(self._write_inventory(number), len(absent), len(stopped))

    def down(self) -> bool:
        """Remove everything. False if there was nothing."""
        existed = self.directory.exists() or network.exists(self.bridge) or bool(cgroups.groups(f"{self.tag}-*"))
        # Stop the controller first, because it could boot a host during the removal.
        bmc.stop(self.directory)
        running_roots = {root for root in machines.supervisors() if self.directory in root.parents}
        # Include hosts that seem to be off, because one of them may be rebooting.
        _parallel(machines.kill_machine, running_roots | {self._root(host) for host in self.hosts})
        remaining = cgroups.remove(f"{self.tag}-*")
        if remaining:
            raise HostFailed(f"control group {remaining[0]} does not empty; see its cgroup.procs, then repeat this command")
        unmount_below(self.directory)
        for host in self.hosts:
            network.delete(host.port)
        network.remove_bridge(self.bridge, self.number)
        remove_tree(self.directory)
        return existed

    # --- one host

    def host(self, name: str) -> Host:
        """The host with this name. If there is none, the error lists the existing names."""
        if not self.hosts:
            raise UsageError(f"there is no environment {self.name!r}; see `testhosts list`, or make it: `testhosts up`")
        for host in self.hosts:
            if host.name == name:
                return host
        names = ", ".join(host.name for host in self.hosts)
        raise UsageError(f"environment {self.name!r} has no host {name!r}; it has {names}")

    def off(self, host: Host) -> bool:
        """Cut the host's power. False if it was off."""
        with self._power_lock(host):
            was_on = machines.kill_machine(self._root(host))
            self._clean_up(host)
        return was_on

    def stop(self, host: Host) -> bool:
        """Shut the host down cleanly. False if it was off."""
        # During the shutdown, another process may cut the host's power and switch it on again.
        was_on = machines.stop_machine(self._root(host), STOP_TIMEOUT)
        with self._power_lock(host):
            if not machines.is_on(self._root(host)):
                self._clean_up(host)
        return was_on

    def on(self, host: Host) -> bool:
        """Boot the host from its existing disk without waiting for it. False if it was on."""
        with self._power_lock(host):
            return self._boot(host)

    def is_on(self, host: Host) -> bool:
        """Whether the host has power."""
        return machines.is_on(self._root(host))

    def await_ready(self, host: Host) -> None:
        """Wait until the host's systemd has finished booting and ssh answers."""

        def is_settled() -> bool:
            if not self.is_on(host):
                raise HostFailed(f"{host.name} powered itself off; its console says:\n{self._console(host)}")
            return self._is_ready(host, 5)

        if not wait_until(is_settled, READY_TIMEOUT, interval=0.3):
            raise HostFailed(
                f"{host.name} ({host.address}) was not ready within {READY_TIMEOUT:.0f} s; look inside with "
                f"`testhosts shell {self.name} {host.name} -- systemctl list-jobs`; its console says:\n"
                f"{self._console(host)}"
            )

    def cut(self, host: Host) -> bool:
        """Disconnect the host from the network, as a dead switch would. False if it is already disconnected."""
        self._require_on(host)
        if network.bridge_of(host.port) is None:
            return False
        network.unplug(host.port)
        return True

    def join(self, host: Host) -> bool:
        """Connect the host to the network again. False if it was connected."""
        self._require_on(host)
        if network.bridge_of(host.port) == self.bridge:
            return False
        network.plug(host.port, self.bridge)
        return True

    def state(self, host: Host) -> str:
        """The host's state: off, cut or on."""
        if not self.is_on(host):
            return "off"
        return "on" if network.bridge_of(host.port) == self.bridge else "cut"

    def ssh(self, host: Host, *options: str) -> list[str]:
        """The ssh command line to the host."""
        return access.ssh_command(self.directory, host.address, *options)

    # --- implementation

    def _register_hosts(self, specs: Sequence[HostSpec]) -> int:
        known = {host.name: host for host in self.hosts}
        for spec in specs:
            host = known.get(spec.name)
            if host and _disk_properties(host) != _disk_properties(spec):
                raise UsageError(
                    f"{spec.name} exists in {self.name!r} as {_describe_host(host)}, the specification says {_describe_host(spec)}: "
                    f"a disk is not changed in place, run `testhosts down {self.name}` first"
                )
        removed_names = sorted(set(known) - {spec.name for spec in specs})
        if removed_names:
            raise UsageError(
                f"environment {self.name!r} also has {', '.join(removed_names)}, which the specification does not name: "
                f"add them to it, or run `testhosts down {self.name}` first"
            )
        with lock("network", "it chooses a network"):
            if self.number is None:
                self.number = network.free_number(environment.number or 0 for environment in environments())
                # Save this before anything is created, so that `down` can find all parts.
                self._save()
            network.create_bridge(self.bridge, self.number)
        hosts: list[Host] = []
        free = (n for n in range(11, 255) if n not in {int(h.address.rpartition(".")[2]) for h in known.values()})
        for spec in specs:
            if spec.name in known:
                hosts.append(replace(known[spec.name], groups=spec.groups, realtime=spec.realtime, ipv6=spec.ipv6))
            else:
                last = next(free)
                address = str(network.network_of(self.number)[last])
                machine = _machine_name(self.number, spec.name, last)
                hosts.append(Host(**asdict(spec), address=address, machine=machine))
        self.hosts = tuple(hosts)
        self._save()
        return self.number

    def _start(self, host: Host) -> None:
        state = self.state(host)
        if state == "cut":
            log_progress(f"{self.name}: {host.name} is cut off and left so; `testhosts join` brings it back")
        elif state == "off" or not self._is_ready(host, 3):
            with step(f"{self.name}: {host.name} ({host.address}, {_describe_host(host)}): booting"):
                self.on(host)
                self.await_ready(host)
        self._write_hosts_and_trust(host)

    def _boot(self, host: Host) -> bool:
        root, host_dir = self._root(host), self._host_dir(host)
        if machines.is_on(root):
            return False
        self._clean_up(host)
        if self.number is None:
            raise UsageError(f"environment {self.name!r} was never brought up")
        network.create_bridge(self.bridge, self.number)
        if root not in mounts_below(root):
            writable = host_dir
            if host.disk:
                writable = host_dir / "disk"
                if writable not in mounts_below(writable):
                    mount_disk(host_dir / "disk.img", host.disk, writable)
            mount_overlay(root, [Path(path) for path in host.image], writable / "upper", writable / "work")
        if not (host_dir / "prepared").exists():
            keys = (host_dir / "ssh_host_ed25519_key", (self.directory / "key.pub").read_text())
            disks.prepare(root, host.name, host.address, network.network_of(self.number), *keys)
            if host.user != "root":
                disks.add_login(root, host.user, host.password, host.sudoers, keys[1])
                if self.team:
                    disks.restrict_login(root, host.user)
            if host.locale:
                disks.set_locale(root, host.locale)
            (host_dir / "prepared").touch()
        self._write_hosts_and_trust(host)
        disks.write_resolver(root)
        priority = host.priority or any(other.realtime for other in self.hosts)
        entries, warning = cgroups.create(self._cgroup_name(host), host.realtime, priority)
        if warning:
            log_progress(f"warning: {warning}")
        # systemd before 255 boots on hybrid control groups without changes. Later versions need version 2.
        unified = not cgroups.is_pure_v2() and host.release != "bookworm"
        machines.boot_machine(root, host.machine, host.name, self.bridge, entries, unified)
        return True

    def _write_hosts_and_trust(self, host: Host) -> None:
        """Give the host the names of the other hosts, and the CA that it must trust."""
        names = {DEBIAN_OWN_ADDRESS if self.team and each.name == host.name else each.address: each.name for each in self.hosts}
        disks.write_hosts_file(self._root(host), names)
        if self.redfish:
            disks.trust(self._root(host), bmc.authority(self.directory))

    def _power_lock(self, host: Host) -> AbstractContextManager[None]:
        """Hold the lock of one host's power switch. `up` and `stop` also hold the lock of the environment. The management controller does
        not take that lock, so it can fence a host while `up` or `stop` runs.
        """
        return lock(f"power-{self.tag}-{host.name}", f"it switches {host.name} of {self.name!r}")

    def _write_inventory(self, number: int) -> Path:
        network_ = network.network_of(number)
        variables = {
            "testhosts_network": str(network_),
            "testhosts_floating": [f"{network_[last]}/{network_.prefixlen}" for last in FLOATING],
            **(TEAM_VARIABLES if self.team else {}),
        }
        hosts = []
        for host in self.hosts:
            own: dict[str, object] = {"ansible_host": str(network.ipv6_of(host.address)) if host.ipv6 else host.address}
            if self.names:
                own["ansible_host"] = host.name
            if self.team:
                own = {"ansible_host": host.name + ALIAS_SUFFIX, "testhosts_host": own["ansible_host"], "testhosts_address": host.address}
            if host.user != "root":
                own["ansible_user"] = host.user
            if host.password:
                own["ansible_become_password"] = host.password
            if self.redfish:
                own["testhosts_redfish"] = bmc.fence_parameters(self.directory, str(network_[1]), host.name)
            hosts.append(access.InventoryHost(host.name, host.groups, own))
        if self.names or self.team:
            # Ansible shares ssh connections by the name in ansible_host, and another environment may have a host of the same name.
            variables["ansible_control_path_dir"] = str(self.directory)
            suffix = ALIAS_SUFFIX if self.team else ""
            access.write_names(self.directory, {host.name + suffix: host.address for host in self.hosts})
        return access.write_inventory(self.directory, variables, hosts)

    def _is_ready(self, host: Host, limit: int) -> bool:
        command = self.ssh(host, "-o", f"ConnectTimeout={limit}", "-o", "ConnectionAttempts=1")
        try:
            answer = subprocess.run(
                [*command, "systemctl is-system-running"],
                check=False,
                text=True,
                stdin=subprocess.DEVNULL,
                capture_output=True,
                timeout=limit * 3,
            )
        except subprocess.TimeoutExpired:
            return False
        return answer.stdout.strip() in ("running", "degraded")

    def _clean_up(self, host: Host) -> None:
        """Remove everything that a stopped machine may have left. Call it only for machines that are off."""
        remaining = cgroups.remove(self._cgroup_name(host))
        if remaining:
            raise HostFailed(f"control group {remaining[0]} of {host.name} does not empty; see its cgroup.procs")
        # The kernel removes the port shortly after the machine's network namespace.
        if not wait_until(lambda: not network.exists(host.port), 2):
            network.delete(host.port)

    def _require_on(self, host: Host) -> None:
        if not network.exists(host.port):
            raise UsageError(f"{host.name} is off; boot it first: testhosts on {self.name} {host.name}")

    def _console(self, host: Host) -> str:
        return machines.tail(machines.console_log(self._root(host)))

    def _host_dir(self, host: Host) -> Path:
        return self.directory / "hosts" / host.name

    def _root(self, host: Host) -> Path:
        return self._host_dir(host) / "root"

    def _cgroup_name(self, host: Host) -> str:
        return f"{self.tag}-{host.name}"

    def _save(self) -> None:
        self.directory.mkdir(parents=True, exist_ok=True, mode=0o700)
        switches = {"redfish": self.redfish, "names": self.names, "team": self.team}
        record = {"number": self.number, **switches, "hosts": [asdict(host) for host in self.hosts]}
        write(self.directory / "env.json", json.dumps(record, indent=2) + "\n")


@contextmanager
def open_environment(name: str) -> Iterator[Environment]:
    """An environment with its lock held, so that no other process changes it."""
    tag = Environment(name).tag
    with lock(f"env-{tag}", f"it works on environment {name!r}"):
        yield Environment(name)


def environments() -> list[Environment]:
    """All existing environments."""
    names = sorted(path.parent.name for path in state_directory().glob("*/env.json"))
    return [Environment(name) for name in names]


def _machine_name(number: int, name: str, last: int) -> str:
    """At most 12 characters: nspawn names the port `vb-NAME`, and an interface name has at most 15."""
    readable = f"hf{number}-{name}"
    return readable if len(readable) <= 12 else f"hf{number}-{last}"


def _read_host(row: dict[str, Any]) -> Host:
    lists = {name: tuple(value) for name, value in row.items() if isinstance(value, list)}
    return Host(**{**row, **lists})


def _disk_properties(host: Host | HostSpec) -> tuple[object, ...]:
    """The properties that determine the content of a new disk."""
    return host.release, host.layers, host.disk, host.user, host.password, host.sudoers, host.locale


def _describe_host(host: Host | HostSpec) -> str:
    disk = f", disk {host.disk} MiB" if host.disk else ""
    user = f", user {host.user}" if host.user != "root" else ""
    return "+".join((host.release, *host.layers)) + disk + user + (f", {host.locale}" if host.locale else "")


def _parallel[T, R](act: Callable[[T], R], items: Iterable[T]) -> list[R]:
    """Run all calls at the same time. After the first failure or an interrupt, the other calls stop waiting."""
    with ThreadPoolExecutor(max_workers=16) as pool:
        futures = [pool.submit(act, item) for item in items]
        try:
            done, _pending = wait(futures, return_when=FIRST_EXCEPTION)
            for future in done:
                future.result()
        except BaseException:
            interrupted.set()
            pool.shutdown(wait=False, cancel_futures=True)
            raise
        return [future.result() for future in futures]
