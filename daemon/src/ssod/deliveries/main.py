"""Runs the service: one thread for each application, one for each running action, and this one for all decisions."""

import os
import queue
import random
import sys
import threading
import time
from collections.abc import Callable
from contextlib import suppress
from typing import NoReturn

from ssod.client.exchange import api_path
from ssod.deliveries import systemd
from ssod.deliveries.errors import DeliveryError
from ssod.deliveries.follower import Follower
from ssod.deliveries.plan import Plan, Verb
from ssod.deliveries.service import ActionResult, DeliveryService, Event
from ssod.deliveries.template import ConfigName
from ssod.remote import ClientConfig, RemoteClient
from ssod.system.memory import protect_memory
from ssod.system.sd_notify import SystemdNotifier


class _RealHost:
    monotonic = staticmethod(time.monotonic)
    time = staticmethod(time.time)
    random = staticmethod(random.random)
    read_unit_state = staticmethod(systemd.read_unit_state)

    def __init__(self) -> None:
        self.events = queue.SimpleQueue[Event | BaseException]()

    def log(self, message: str, *, is_problem: bool = False) -> None:
        priority = "<4>" if is_problem and "JOURNAL_STREAM" in os.environ else ""
        print(priority + " ".join(message.split()), file=sys.stderr, flush=True)

    def start_action(self, verb: Verb, unit: str) -> None:
        def act() -> None:
            try:
                systemd.refresh_unit(verb, unit)
                self.events.put(ActionResult(unit, ""))
            except DeliveryError as error:
                self.events.put(ActionResult(unit, str(error)))

        self.start_thread(act)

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
    notifier, host = SystemdNotifier(), _RealHost()
    service = DeliveryService(plan, host)
    for application in {each.application for each in service.configs}:
        names = sorted(each.name for each in service.configs if each.application == application)
        client = RemoteClient(config)
        for name in names:
            if (position := service.delivered_position(ConfigName(application, name))) is not None:
                client.memory.accept(api_path("applications", application, "config", name), position)
        host.start_thread(Follower(client, application, names, host.events.put).run)
    notifier.report_ready(f"deliveries: {len(plan.deliveries)}")
    while True:
        with suppress(queue.Empty):
            event = host.events.get(timeout=service.seconds_until_due())
            if isinstance(event, BaseException):
                raise event
            service.handle(event)
        service.run_due_work()
