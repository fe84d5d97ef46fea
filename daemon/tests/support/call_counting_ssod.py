"""Runs ssod, and records its Python calls in all threads. Whenever a connection receives data, this writes the calls since the last
time as one line to the file that CALLS_FILE names.
"""

import os
import sys
import threading
from types import FrameType

from ssod.api.protocol import HttpConnection
from ssod.daemon.main import main

FILE = os.open(os.environ["CALLS_FILE"], os.O_WRONLY | os.O_CREAT | os.O_APPEND, 0o600)
calls: list[str] = []


def record(frame: FrameType, event: str, _argument: object) -> None:
    if event == "call":
        if frame.f_code is HttpConnection.data_received.__code__:
            os.write(FILE, " ".join(calls).encode() + b"\n")
            calls.clear()
        calls.append(frame.f_code.co_qualname)


threading.setprofile(record)
sys.setprofile(record)
main()
