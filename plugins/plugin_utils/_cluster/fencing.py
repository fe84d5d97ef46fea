# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Decides which packages a fence agent needs, and which input Pacemaker gives the agent to switch off a member. This module runs no agent."""

import html
import re
import typing as t

# In Debian 13, the package of an agent is named after it, except for these.
IRREGULAR_FENCE_PACKAGES = {
    "fence_epsr2": "fence-agents-eps",
    "fence_evacuate": "fence-agents-compute",
    "fence_idrac": "fence-agents-ipmilan",
    "fence_ilo": "fence-agents-ilo2",
    "fence_ilo3": "fence-agents-ipmilan",
    "fence_ilo3_ssh": "fence-agents-ilo-ssh",
    "fence_ilo4": "fence-agents-ipmilan",
    "fence_ilo4_ssh": "fence-agents-ilo-ssh",
    "fence_ilo5": "fence-agents-ipmilan",
    "fence_ilo5_ssh": "fence-agents-ilo-ssh",
    "fence_imm": "fence-agents-ipmilan",
    "fence_ipmilanplus": "fence-agents-ipmilan",
    "fence_lindypdu": "fence-agents-lindy-pdu",
    "fence_tripplite_snmp": "fence-agents-apc-snmp",
    "fence_virt": "fence-virt",
    "fence_xvm": "fence-virt",
    "fence_zvmip": "fence-agents-zvm",
}
# Debian packages with programs and libraries that fence agents use. In Debian 12, installing a fence agent does not install these packages.
# In Debian 13, it installs most of them.
FENCE_AGENT_DEPENDENCIES = {
    "amtterm": "amt",
    "gnutls-bin": "ilo ilo2",
    "ipmitool": "idrac ilo3 ilo4 ilo5 imm ipmilan ipmilanplus",
    "iputils-ping": "crosslink heuristics_ping",
    "multipath-tools": "mpath",
    "openssh-client": (
        "alom apc bladecenter brocade cyberpower_ssh drac5 eaton_ssh hds_cb hpblade ilo3_ssh ilo4_ssh ilo5_ssh ilo_moonshot ilo_mp ilo_ssh"
        " ldom lpar raritan_px3 rsa rsb vbox virsh wti"
    ),
    "powerman": "powerman",
    "python3-azure": "azure_arm",
    "python3-keystoneclient": "compute evacuate openstack",
    "python3-kubernetes": "kubevirt",
    "python3-novaclient": "compute evacuate openstack",
    "python3-openshift": "kubevirt",
    "python3-openstackclient": "ironic",
    "python3-socks": "gce",
    "sbd": "sbd",
    "sg3-utils": "scsi",
    "snmp": "apc_snmp cisco_mds eaton_snmp emerson ibmblade ifmib intelmodular ipdu lindypdu tripplite_snmp",
    "telnet": ("apc bladecenter brocade cdu drac drac5 hds_cb hpblade ilo3_ssh ilo4_ssh ilo5_ssh ilo_mp ilo_ssh netio raritan raritan_px3 rsa rsb sanbox2 wti"),
}
# These agents reach one machine, through its own management controller. They ignore a port, unless `port_as_ip` makes it the address.
SINGLE_MACHINE_FENCE_AGENTS = re.compile(r"^fence_(alom|amt|drac|idrac|ilo|ilo2|ilo[345]?(_ssh)?|ilo_mp|imm|ipmilan|ipmilanplus|redfish|rsa|rsb)$")
# This option has two names.
FENCE_PLUG_OPTIONS = ("port", "plug")

DEVICE_XML = """
<primitive id="sso-fence-{name}" class="stonith" type="{agent}">
  <instance_attributes id="sso-fence-{name}-parameters">{pairs}</instance_attributes>
  <meta_attributes id="sso-fence-{name}-meta"><nvpair id="sso-fence-{name}-stickiness" name="resource-stickiness" value="0"/></meta_attributes>
  <operations>
    <op id="sso-fence-{name}-start" name="start" interval="0s" timeout="60s"/>
    <op id="sso-fence-{name}-monitor" name="monitor" interval="60s" timeout="60s"/>
  </operations>
</primitive>"""
LOCATIONS_XML = """
<rsc_location id="sso-fence-{name}-not-itself" rsc="sso-fence-{name}" node="{name}" score="-INFINITY"/>
<rsc_location id="sso-fence-{name}-next" rsc="sso-fence-{name}" node="{next}" score="100"/>"""
DEFAULTS_XML = '<meta_attributes id="sso-defaults"><nvpair id="sso-defaults-stickiness" name="resource-stickiness" value="100"/></meta_attributes>'

Parameters = t.Mapping[str, t.Any]


def fence_packages(agents: t.Iterable[str], release: int = 13, bundles: t.Sequence[str] = ()) -> list[str]:
    """The packages with these agents and with what they need. `bundles` have all agents together, like the one package of Debian 12."""
    bundles = bundles or (["fence-agents"] if release < 13 else [])
    packages: set[str] = set()
    for agent in agents:
        agent_package = IRREGULAR_FENCE_PACKAGES.get(agent, agent.replace("fence_", "fence-agents-", 1).replace("_", "-"))
        packages.update(bundles if bundles and agent_package != "fence-virt" else [agent_package])
        packages |= {package for package, users in FENCE_AGENT_DEPENDENCIES.items() if agent.replace("fence_", "", 1) in users.split()}
    return sorted(packages)


def format_fence_parameter(value: t.Any) -> str:
    """A parameter in Pacemaker's form. People may also write a list or a dictionary in YAML."""
    if isinstance(value, t.Mapping):
        return ";".join(f"{name}:" + re.sub(r"([\\;:=\s])", r"\\\1", format_fence_parameter(port)) for name, port in value.items())
    if isinstance(value, (list, tuple)):
        return ",".join(format_fence_parameter(part) for part in value)
    return str(value)


def parse_pcmk_host_map(host_map: str) -> dict[str, str]:
    """Parse `pcmk_host_map` like Pacemaker: "c1:1;c2=2,3". A backslash escapes the next character."""
    port_by_host = {}
    for entry in re.findall(r"(?:\\.|[^;\s\\])+", host_map):
        *names, port = re.findall(r"(?:\\.|[^:=\\])+", entry)
        if names:
            port_by_host[re.sub(r"\\(.)", r"\1", names[-1]).lower()] = re.sub(r"\\(.)", r"\1", port)
    return port_by_host


def fence_agent_arguments(parameters: Parameters, member: str) -> dict[str, str]:
    """The input that Pacemaker gives the agent for this member, without the action (`make_args` in its libstonithd)."""
    options = {name: format_fence_parameter(value) for name, value in parameters.items() if not name.startswith("pcmk_") and name != "action"}
    option = format_fence_parameter(parameters.get("pcmk_host_argument", "")) or next(
        (name for name in FENCE_PLUG_OPTIONS if name in options), FENCE_PLUG_OPTIONS[0]
    )
    if option.lower() != "none" and options.get(option, "dynamic").lower() == "dynamic":
        options[option] = parse_pcmk_host_map(format_fence_parameter(parameters.get("pcmk_host_map", ""))).get(member.lower(), member)
    return {"nodename": member, **options}


def fence_device(parameters: Parameters, member: str) -> dict[str, str]:
    """The instance attributes of the device that fences this member. The user's values have priority over ours."""
    defaults = {"pcmk_host_list": member, "pcmk_off_timeout": "60s", "pcmk_reboot_timeout": "90s"}
    # Tell Pacemaker to use the given `plug`. Otherwise it would also add a `port`, and it is undefined which one the agent uses.
    if "plug" in parameters and "port" not in parameters:
        defaults["pcmk_host_argument"] = "plug"
    return defaults | {name: format_fence_parameter(value) for name, value in parameters.items()}


def fencing_xml(devices: t.Mapping[str, tuple[str, Parameters]]) -> str:
    """How each member is powered off, with the passwords. Its device runs on the next member, so it works when the member is lost."""
    names, resources, locations = list(devices), "", ""
    for number, (name, (agent, parameters)) in enumerate(devices.items(), start=1):
        values = sorted(fence_device(parameters, name).items(), key=lambda pair: pair[0].lower())
        pairs = "".join(f'<nvpair id="sso-fence-{name}-{key}" name="{key}" value="{html.escape(value)}"/>' for key, value in values)
        resources += DEVICE_XML.format(name=name, agent=agent, pairs=pairs)
        locations += LOCATIONS_XML.format(name=name, next=names[number % len(names)])
    return f"<configuration><resources>{resources}</resources><constraints>{locations}</constraints><rsc_defaults>{DEFAULTS_XML}</rsc_defaults></configuration>"


def fence_status_input(parameters: Parameters, member: str) -> str:
    """The standard input that asks the agent whether this member is on."""
    lines = {**fence_agent_arguments(parameters, member), "action": format_fence_parameter(parameters.get("pcmk_status_action", "status"))}
    return "".join(f"{name}={value}\n" for name, value in lines.items())


def fence_errors(devices: t.Mapping[str, tuple[str, Parameters]]) -> list[str]:
    """Why these devices cannot fence their members, one reason for each. `devices` has the agent and its parameters for each member."""
    errors = []
    machines: dict[tuple[t.Any, ...], str] = {}
    for member, (agent, parameters) in sorted(devices.items()):
        listed = {name.lower() for name in re.split(r"[\s,;]+", format_fence_parameter(parameters.get("pcmk_host_list", member)))}
        known = listed | set(parse_pcmk_host_map(format_fence_parameter(parameters.get("pcmk_host_map", ""))))
        if format_fence_parameter(parameters.get("pcmk_host_check", "static-list")) == "static-list" and member.lower() not in known:
            errors.append(
                f"the fence device of {member} is for {', '.join(sorted(known))}: name {member} in its pcmk_host_list or pcmk_host_map too,"
                " or leave pcmk_host_list out"
            )
        options = fence_agent_arguments(parameters, member)
        del options["nodename"]
        if SINGLE_MACHINE_FENCE_AGENTS.match(agent) and "port_as_ip" not in options:
            options = {name: value for name, value in options.items() if name not in FENCE_PLUG_OPTIONS}
        other = machines.setdefault((agent, *sorted(options.items())), member)
        if other != member:
            errors.append(
                f"{other} and {member} have the same fence parameters: each would power off the same machine. Set sso_fence_parameters for"
                " each of them, or distinguish them in pcmk_host_map (pcmk_host_argument names the agent's option for its values)"
            )
    return errors
