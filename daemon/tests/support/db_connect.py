"""Connects like ssod, but with generous time limits.

ssod waits only 2 to 5 s for a connection or a lock, which a busy machine can exceed. test_outage.py tests these limits.
"""

from __future__ import annotations

import re
from typing import Any

from sqlalchemy import Dialect, Engine, event
from waiting import LIMIT

from ssod.db.engine import create_database_engine


def _lengthen_limits(dialect: Dialect, _record: object, _arguments: object, parameters: dict[str, Any]) -> None:
    if dialect.name == "sqlite":
        parameters["timeout"] = LIMIT
    else:
        parameters["connect_timeout"] = int(LIMIT)
        parameters["options"] = re.sub(r"_timeout=\d+", f"_timeout={int(LIMIT) * 1000}", parameters["options"])


def connect_with_long_timeouts(url: str) -> Engine:
    engine = create_database_engine(url)
    event.listen(engine, "do_connect", _lengthen_limits)
    return engine
