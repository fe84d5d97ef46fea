"""A thread that runs functions one after the other. It starts a function sooner than Python's ThreadPoolExecutor does."""

from __future__ import annotations

import asyncio
import os
from collections.abc import Callable
from concurrent.futures import Future
from functools import partial
from queue import SimpleQueue
from threading import Thread
from typing import TypeVar

T = TypeVar("T")


class Worker:
    def __init__(self, name: str) -> None:
        self._given: SimpleQueue[Callable[[], object] | None] = SimpleQueue()
        # Wake the thread through this descriptor, not through the queue. The queue would wake it while the caller still has
        # Python's global lock, and the thread would have to wait again. A write to the descriptor releases this lock.
        self._bell = os.eventfd(0, os.EFD_CLOEXEC | os.EFD_SEMAPHORE)
        # `daemon`: the process can end while this thread still waits for a disk.
        Thread(target=self._work, name=name, daemon=True).start()

    def _work(self) -> None:
        for act in iter(self._next, None):
            act()

    def _next(self) -> Callable[[], object] | None:
        os.eventfd_read(self._bell)
        return self._given.get()

    def _put(self, act: Callable[[], object] | None) -> None:
        self._given.put(act)
        os.eventfd_write(self._bell, 1)

    def give(self, act: Callable[[], object]) -> None:
        """Run `act`, which must not raise an exception."""
        self._put(act)

    async def ask(self, question: Callable[[], T]) -> T:
        """Run `question` in the thread, and return its result or raise its exception. If the caller is cancelled before `question`
        has begun, `question` does not run.
        """
        answer: Future[T] = Future()
        self.give(partial(_answer, answer, question))
        return await asyncio.wrap_future(answer)

    def end(self) -> None:
        self._put(None)


def _answer(answer: Future[T], question: Callable[[], T]) -> None:
    if not answer.set_running_or_notify_cancel():
        return
    try:
        answer.set_result(question())
    except BaseException as error:  # the caller gets the exception
        answer.set_exception(error)
