"""Runs the service: one thread for each application, one for each running job, and this one for all decisions."""

import os
import queue
import random
import signal
import sys
import threading
import time
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path
from typing import NoReturn

from ssod.client.exchange import api_path
from ssod.deliveries import old_files
from ssod.deliveries.certificate import explain_outage, read_expiry
from ssod.deliveries.follower import Follower, Outage
from ssod.deliveries.jobs import Job
from ssod.deliveries.metrics import REFRESH_SECONDS, MetricsWriter
from ssod.deliveries.plan import Plan
from ssod.deliveries.runner import JobRunner
from ssod.deliveries.service import DeliveryService, JobResult, RetryRequested, ServiceEvent, list_copies
from ssod.deliveries.state import read_state
from ssod.remote import ClientConfig, RemoteClient
from ssod.system.disk import write_atomically
from ssod.system.memory import protect_memory
from ssod.system.sd_notify import SystemdNotifier

# By default, a process ignores this signal. So it does not end a service that is starting.
RETRY_SIGNAL = signal.SIGURG


class _RealHost:
    now = staticmethod(time.monotonic)
    chance = staticmethod(random.random)
    remove_copy = staticmethod(old_files.remove_copy)

    def __init__(self, plan: Plan) -> None:
        self.events = queue.SimpleQueue[ServiceEvent | BaseException]()
        self._plan = plan
        self._runner = JobRunner(plan)
        self.read_content = self._runner.read_content

    def log(self, message: str, *, is_problem: bool = False) -> None:
        priority = "<4>" if is_problem and "JOURNAL_STREAM" in os.environ else ""
        print(priority + " ".join(message.split()), file=sys.stderr, flush=True)

    def save(self, encoded: bytes) -> None:
        write_atomically(self._plan.state_file, encoded)

    def start_job(self, group: int, job: Job, unit: str) -> None:
        self.start_thread(lambda: self.events.put(JobResult(group, job, self._runner.run(job, unit))))

    def start_thread(self, work: Callable[[], None]) -> None:
        """An unexpected error ends the service, so that systemd starts it again."""

        def run() -> None:
            try:
                work()
            except BaseException as error:
                self.events.put(error)

        threading.Thread(target=run, daemon=True).start()


def run_service(plan: Plan, config: ClientConfig) -> NoReturn:
    """Raises DeliveryError, OSError, SandboxOutdated."""
    protect_memory()
    notifier, host = SystemdNotifier(), _RealHost(plan)
    signal.signal(RETRY_SIGNAL, lambda *_: host.events.put(RetryRequested()))
    state = read_state(plan.state_file)
    state.enter_boot(Path("/proc/sys/kernel/random/boot_id").read_text().strip())
    old_files.remove_leftovers(plan, list_copies(state))
    service, metrics = DeliveryService(plan, state, host), MetricsWriter(plan, config.certificate, host)
    positions = service.list_delivered_positions()
    for application in service.contacts:
        names = sorted(each.name for each in service.configs if each.application == application)
        client = RemoteClient(config)
        for name in names:
            if (position := positions.get(f"{application}/{name}")) is not None:
                client.memory.accept(api_path("applications", application, "config", name), position)
        host.start_thread(Follower(client, application, names, host.events.put).run)
    wait = service.run_due_work()
    notifier.report_ready(f"deliveries: {len(plan.deliveries)}")
    while True:
        with suppress(queue.Empty):
            event = host.events.get(timeout=min(wait, REFRESH_SECONDS))
            while True:
                if isinstance(event, BaseException):
                    raise event
                if isinstance(event, Outage):
                    event = event._replace(reason=explain_outage(event.reason, read_expiry(config.certificate), time.time()))
                service.handle(event)
                event = host.events.get_nowait()
        wait = service.run_due_work()
        metrics.update(service)
