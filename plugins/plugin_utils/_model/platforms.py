# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""The table of platforms: decides whether a host's distribution can run what the inventory gives it, and which variables it gets."""

import dataclasses
import pathlib
import re
import typing as t

import yaml

FAMILY_FILES = pathlib.Path(__file__).resolve().parents[3] / "roles/common/vars"


class Platform(t.NamedTuple):
    id: str  # as in /etc/os-release
    name: str
    releases: tuple[str, ...]
    family: str  # the name of its file in FAMILY_FILES
    has_pacemaker: bool
    has_prometheus: bool


PLATFORMS = (
    Platform("debian", "Debian", ("12", "13"), "Debian", has_pacemaker=True, has_prometheus=True),
    Platform("ubuntu", "Ubuntu", ("24.04",), "Debian", has_pacemaker=True, has_prometheus=True),
    Platform("rhel", "RHEL", ("9", "10"), "RedHat", has_pacemaker=False, has_prometheus=False),
    Platform("rocky", "Rocky Linux", ("9", "10"), "RedHat", has_pacemaker=False, has_prometheus=False),
    Platform("almalinux", "AlmaLinux", ("9", "10"), "RedHat", has_pacemaker=False, has_prometheus=False),
)
# The sealing and the unit need it. Only a host with sso_distribution can have an older one.
MIN_SYSTEMD = 250
MIN_POSTGRESQL = 15  # the role database reads the view pg_ident_file_mappings


def parse_os_release(text: str) -> dict[str, str]:
    return {name: value.strip().strip("\"'") for name, value in re.findall(r"^([A-Z_]+)=(.*)$", text, re.MULTILINE)}


def find_platform(distribution: str) -> tuple[Platform, str] | None:
    """The row and the release for a text such as `rocky 9.4`."""
    name, _space, version = distribution.lower().partition(" ")
    rows = ((row, release) for row in PLATFORMS if row.id == name for release in row.releases)
    return next(((row, release) for row, release in rows if f"{version}.".startswith(f"{release}.")), None)


def family_variables(family: str, release: str) -> dict[str, t.Any]:
    variables = yaml.safe_load((FAMILY_FILES / f"{family}.yml").read_text(encoding="utf-8"))
    return {**variables["_sso_os_defaults"], **variables["_sso_os_releases"].get(release, {})}


def describe_platform(found: t.Mapping[str, t.Any], assumed: str = "") -> dict[str, t.Any]:
    """Complete what the module host_state has `found`. `assumed` is sso_distribution.

    `python` becomes the Python of ssod. An unknown distribution gets Debian's variables, for a drill, or if its host is set up already.
    """
    release = parse_os_release(found["os_release"])
    distribution = assumed or f"{release.get('ID', '')} {release.get('VERSION_ID', '')}"
    row, version = find_platform(distribution) or (PLATFORMS[0], "")
    variables = family_variables(row.family, version)
    platform = {name: value for name, value in found.items() if name != "os_release"}
    platform |= {"name": release.get("PRETTY_NAME", "an unknown distribution"), "distribution": distribution, "is_assumed": bool(assumed), "os": variables}
    if variables["python"]:
        platform |= {"python": variables["python"], "python_executable": f"/usr/bin/python{variables['python']}"}
    if "architecture" in platform:
        # Hosts with the same `wheelhouse`, such as `3.13 x86_64`, get the same packages.
        platform["wheelhouse"] = f"{platform['python']} {platform['architecture']}"
        platform["lacks_python"] = bool(variables["python_packages"]) and platform["python"] not in platform["pythons"]
    return platform


@dataclasses.dataclass(frozen=True)
class HostPlatform:
    """A host and what it must run. If it `is_set_up` already, its distribution and an old systemd only give a warning."""

    platform: t.Mapping[str, t.Any]
    name: str
    group_names: t.Sequence[str]
    installs_prometheus: bool = True
    lacks_rclone: bool = False
    postgresql_versions: t.Sequence[str] = ()
    is_set_up: bool = False


def platform_errors(host: HostPlatform) -> list[str]:
    """Every reason why this host cannot run what the inventory gives it."""
    runs = f"{host.name} runs {host.platform['name']}"
    found = find_platform(host.platform["distribution"])
    if found is None:
        return [] if host.is_set_up and not host.platform["is_assumed"] else [_unknown_platform_error(host)]
    row, errors = found[0], []
    if "sso_servers" in host.group_names and not host.is_set_up:
        if _has_old_systemd(host.platform):
            errors.append(f"{runs} with systemd {host.platform['systemd']}, and ssod needs systemd {MIN_SYSTEMD}: use {_list(PLATFORMS)}")
        errors += _container_errors(host)
    if not row.has_pacemaker and (groups := sorted({"sso_cluster", "sso_quorum_device"} & set(host.group_names))):
        errors.append(
            f"{runs} and is in group {groups[0]}, but Holdfast runs Pacemaker only on {_list(each for each in PLATFORMS if each.has_pacemaker)}:"
            " use such hosts for the cluster, or use standbys (inventories/standby) with sso_promotion: automatic"
        )
    if not row.has_prometheus and "sso_monitoring" in host.group_names and host.installs_prometheus:
        errors.append(
            f"{runs}, which has no package of Prometheus: run your own there and set sso_monitoring_install to false, or use a host with"
            f" {_list(each for each in PLATFORMS if each.has_prometheus)}"
        )
    if host.postgresql_versions and (newest := max(host.postgresql_versions, key=float)) and float(newest) < MIN_POSTGRESQL:
        errors.append(
            f"{host.name} has PostgreSQL {newest}, and the role database needs {MIN_POSTGRESQL} or newer: upgrade it, remove it so that the role"
            " installs a newer one, or use another host"
        )
    if host.lacks_rclone and "sso_servers" in host.group_names and not host.platform["os"]["rclone_packages"]:
        errors.append(f"{runs}, which has no package of rclone, and sso_snapshot_places names a remote: install rclone there, for example from EPEL")
    return errors


def _container_errors(host: HostPlatform) -> t.Iterator[str]:
    if host.platform.get("loses_credentials"):
        yield (
            f"systemd on {host.name} passes no credential to a unit, because /run is a private mount, as in a container. ssod gets its sealing key"
            " that way: run `mount --make-rshared /run` there, best before systemd starts (docs/guide/test-in-containers.md)"
        )
    if host.platform.get("loses_files_in_memory"):
        yield (
            f"Ansible's connection to {host.name} cannot copy a file into /dev/shm, which keeps the passphrase off the disk: for a container of"
            " podman, set `ansible_user: root`. Otherwise, connect with ssh (docs/guide/test-in-containers.md)"
        )


def platform_warnings(platform: t.Mapping[str, t.Any], name: str, has_selinux_choice: bool, is_server: bool = True, is_set_up: bool = False) -> list[str]:
    """What would only fail later on a hardened SSO server, and what only a new host is refused for."""
    warnings = {
        f"{name} has systemd {platform.get('systemd')}, and ssod needs systemd {MIN_SYSTEMD}: move this server to {_list(PLATFORMS)}": (
            is_set_up and _has_old_systemd(platform)
        ),
        f"SELinux on {name} denies LoadCredential= from ssod: set sso_manage_selinux to true to allow it, or to false if no unit needs it": (
            platform.get("enforces_selinux") and not has_selinux_choice
        ),
        f"{name} runs in FIPS mode. Holdfast has its own OpenSSL and algorithms that FIPS does not allow, and may fail there": platform.get("is_fips"),
        f"fapolicyd on {name} blocks ssod, unless a rule in /etc/fapolicyd/rules.d allows the directory /opt/ssod/": platform.get("fapolicyd_blocks"),
    }
    found = [text for text, applies in warnings.items() if applies and is_server]
    if is_set_up and not platform["is_assumed"] and find_platform(platform["distribution"]) is None:
        found.append(
            f"{name} runs {platform['name']}, on which Holdfast has not been tested, and is treated like Debian. To choose another platform, or to"
            " end this warning, name the most similar one in sso_distribution, such as `debian 13` or `rhel 9`"
        )
    return found


def _has_old_systemd(platform: t.Mapping[str, t.Any]) -> bool:
    return bool(0 < platform.get("systemd", 0) < MIN_SYSTEMD)


def _unknown_platform_error(host: HostPlatform) -> str:
    if host.platform["is_assumed"]:
        known = ", ".join(f"{row.id} {release}" for row in PLATFORMS for release in row.releases)
        return f"sso_distribution is {host.platform['distribution']} for {host.name}: write one of {known}"
    other_way = " For the database, you can also set sso_database_engine to external." if "sso_database" in host.group_names else ""
    return (
        f"{host.name} runs {host.platform['name']}: use {_list(PLATFORMS)}.{other_way} To try a newer release or a rebuild at your own risk, name"
        " the most similar one in sso_distribution, such as `rhel 9`"
    )


def _list(rows: t.Iterable[Platform]) -> str:
    return "; ".join(f"{row.name} {' or '.join(row.releases)}" for row in rows)
