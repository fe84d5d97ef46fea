from collections.abc import Awaitable, Callable
from functools import partial
from pathlib import Path

import pytest
from offline_fixtures import Site, run_on_site


@pytest.fixture
def on_site(tmp_path: Path) -> Callable[[Callable[[Site], Awaitable[None]]], None]:
    return partial(run_on_site, tmp_path)
