from collections.abc import Callable
from functools import partial
from pathlib import Path

import pytest
from history_fixtures import Scenario, run_on_two_servers


@pytest.fixture
def on_servers(tmp_path_factory: pytest.TempPathFactory, url: str) -> Callable[[Scenario], None]:
    root: Path = tmp_path_factory.mktemp("world")
    return partial(run_on_two_servers, root, url)
