"""Writes the states of the deliveries into a file for the textfile collector of node_exporter."""

import errno
import time
from collections.abc import Iterator, Mapping
from pathlib import Path
from typing import get_args

from ssod.deliveries.certificate import read_expiry
from ssod.deliveries.errors import SandboxOutdated
from ssod.deliveries.jobs import Environment
from ssod.deliveries.plan import Plan
from ssod.deliveries.service import DeliveryService
from ssod.deliveries.status import DeliveryState, HostView, judge_delivery
from ssod.system.disk import write_atomically

# The file is written at least this often (seconds).
REFRESH_SECONDS = 30.0
_ESCAPES = str.maketrans({"\\": r"\\", '"': r"\"", "\n": r"\n"})


def _gauge(name: str, description: str, samples: Mapping[str, float]) -> Iterator[str]:
    yield f"# HELP holdfast_delivery_{name} {description}\n# TYPE holdfast_delivery_{name} gauge\n"
    yield from (f"holdfast_delivery_{name}{labels} {value:.0f}\n" for labels, value in samples.items())


def format_metrics(states: Mapping[str, DeliveryState], contact: float, expiry: float | None) -> str:
    samples = {
        f'{{delivery="{name.translate(_ESCAPES)}",state="{each}"}}': float(each == state)
        for name, state in states.items()
        for each in get_args(DeliveryState)
    }
    return "".join(
        (
            *_gauge("state", "1 for the state of each delivery.", samples),
            *_gauge("last_contact_timestamp_seconds", "When a server last answered for every application.", {"": contact}),
            *_gauge("certificate_expiry_timestamp_seconds", "When this host's certificate ends.", {"": expiry} if expiry else {}),
        )
    )


class MetricsWriter:
    """Keeps the metrics file current. It writes nothing while the directory is missing."""

    def __init__(self, plan: Plan, certificate: str, environment: Environment) -> None:
        self._plan = plan
        self._certificate = certificate
        self._log = environment.log
        self._path = Path(plan.metrics_file)
        self._had_directory = self._path.parent.is_dir()
        self._written: object = None
        self._written_at = self._saved_at = float("-inf")
        self._problem = ""

    def update(self, service: DeliveryService) -> None:
        """Write the file if a state has changed, or if the file is REFRESH_SECONDS old. Raises SandboxOutdated."""
        # This judges every delivery, so it runs only as often as the service saves its state.
        is_fresh = time.monotonic() < self._written_at + REFRESH_SECONDS
        if not self._plan.metrics_file or (is_fresh and service.saved_at == self._saved_at):
            return
        self._saved_at = service.saved_at
        stamps = {name: stamp for group in service.groups for name, stamp in group.files.stamps.items()}
        units = {group.unit.name: group.unit for group in service.groups}
        host = HostView(service.state, True, stamps, units, time.time(), time.monotonic())
        states = {each.name: judge_delivery(each, host)[0] for each in self._plan.deliveries}
        oldest = min(service.contacts.values(), default=host.monotonic)
        contact = host.now - (host.monotonic - oldest) if oldest else 0.0
        if (states, bool(contact)) == self._written and is_fresh:
            return
        self._written, self._written_at = (states, bool(contact)), host.monotonic
        try:
            text = format_metrics(states, contact, read_expiry(self._certificate))
            write_atomically(self._path, text.encode(), mode=0o644, sync=False)
            self._problem = ""
        except FileNotFoundError:
            self._had_directory = False
        except OSError as error:
            if error.errno == errno.EROFS and not self._had_directory:
                raise SandboxOutdated(self._plan.metrics_file) from None
            if (problem := f"{self._path} cannot be written: {error.strerror}") != self._problem:
                self._log(problem, is_problem=True)
            self._problem = problem
