"""Writes the states of the deliveries into a file for the textfile collector of node_exporter."""

import errno
import time
from collections.abc import Iterator, Mapping
from itertools import product
from pathlib import Path
from typing import NamedTuple, get_args

from prometheus_client import generate_latest
from prometheus_client.core import GaugeMetricFamily

from ssod.deliveries.certificate import read_expiry
from ssod.deliveries.errors import SandboxOutdated
from ssod.deliveries.jobs import Environment
from ssod.deliveries.plan import Plan
from ssod.deliveries.service import DeliveryService
from ssod.deliveries.status import DeliveryState, HostView, judge_delivery
from ssod.system.disk import write_atomically

# The file is written at least this often (seconds).
REFRESH_SECONDS = 30.0


class _Gauges(NamedTuple):
    """A collector for prometheus_client. `contact` and `expiry` are in seconds since 1970."""

    states: Mapping[str, DeliveryState]
    contact: float
    expiry: float | None

    def collect(self) -> Iterator[GaugeMetricFamily]:
        states = GaugeMetricFamily("holdfast_delivery_state", "1 for the state of each delivery.", labels=["delivery", "state"])
        for (name, state), each in product(self.states.items(), get_args(DeliveryState)):
            states.add_metric([name, each], each == state)
        yield states
        for name, description, seconds in (
            ("last_contact", "When a server last answered for every application.", round(self.contact)),
            ("certificate_expiry", "When this host's certificate ends.", self.expiry),
        ):
            yield GaugeMetricFamily(f"holdfast_delivery_{name}_timestamp_seconds", description, seconds)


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
            text = generate_latest(_Gauges(states, contact, read_expiry(self._certificate)))
            write_atomically(self._path, text, mode=0o644, sync=False)
            self._problem = ""
        except FileNotFoundError:
            self._had_directory = False
        except OSError as error:
            if error.errno == errno.EROFS and not self._had_directory:
                raise SandboxOutdated(self._plan.metrics_file) from None
            if (problem := f"{self._path} cannot be written: {error.strerror}") != self._problem:
                self._log(problem, is_problem=True)
            self._problem = problem
