"""A thread that runs functions one after the other. It starts a function sooner than Python's ThreadPoolExecutor does."""

import asyncio
import os
from collections.abc import Callable
from concurrent.futures import Future
from functools import partial
from queue import SimpleQueue
from threading import Thread
from typing import TypeVar

from ssod.system.thread_clock import ThreadClock

T = TypeVar("T")


class WorkerThread:
    def __init__(self, name: str) -> None:
        self._queue: SimpleQueue[Callable[[], object] | None] = SimpleQueue()
        # Wake the thread through this descriptor, not through the queue. The queue would wake it while the caller still has
        # Python's global lock, and the thread would have to wait again. A write to the descriptor releases this lock.
        self._wakeup_fd = os.eventfd(0, os.EFD_CLOEXEC | os.EFD_SEMAPHORE)
        # `daemon`: the process can end while this thread still waits for a disk.
        thread = Thread(target=self._run, name=name, daemon=True)
        thread.start()
        self.clock = ThreadClock(thread)

    def _run(self) -> None:
        for task in iter(self._wait_for_next_task, None):
            task()

    def _wait_for_next_task(self) -> Callable[[], object] | None:
        os.eventfd_read(self._wakeup_fd)
        return self._queue.get()

    def submit(self, task: Callable[[], object] | None) -> None:
        """Run `task`, which must not raise an exception. None ends the thread."""
        self._queue.put(task)
        os.eventfd_write(self._wakeup_fd, 1)

    async def call(self, function: Callable[[], T]) -> T:
        """Run `function` in the thread, and return its result or raise its exception. If the caller is cancelled before `function`
        has begun, `function` does not run.
        """
        future: Future[T] = Future()
        self.submit(partial(_run_into_future, future, function))
        return await asyncio.wrap_future(future)

    def stop(self) -> None:
        self.submit(None)


def _run_into_future(future: Future[T], function: Callable[[], T]) -> None:
    if not future.set_running_or_notify_cancel():
        return
    try:
        future.set_result(function())
    except BaseException as error:  # the caller gets the exception
        future.set_exception(error)
