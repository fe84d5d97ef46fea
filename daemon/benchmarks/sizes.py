"""Measures the commands, the modules, the lookups and the start of both services, at the usual size and at ten times that.

docs/internals/benchmarks.md describes the measurement. Prints a table and writes reports/benchmark-sizes.json. Exit code 1: a
target was missed. 2: the measurement failed.
"""

from __future__ import annotations

import argparse
import sys
from collections.abc import Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from pathlib import Path

HERE = Path(__file__).parent
REPOSITORY = HERE.parents[1]
sys.path[:0] = [str(HERE), str(HERE.parent / "tests" / "support"), str(REPOSITORY / "molecule" / "shared")]

from figures import Figure, Limit, compared_figure, log  # noqa: E402
from on_postgres import run_in_directory  # noqa: E402
from sized_items import ITEMS, Item  # noqa: E402
from sized_site import Cost, Site, empty_site  # noqa: E402
from support import releases  # noqa: E402

RELEASE_0_5_0 = "c5a46b8d"
# At ten times the size, the cost may rise by less than these factors.
GROWING, CONSTANT = Limit(below=12), Limit(below=1.5)


def compare(item: Item, large: Sequence[Cost], usual: Sequence[Cost], earlier: Sequence[Cost] = ()) -> Iterator[Figure]:
    limit, seconds = GROWING if item.grows else CONSTANT, [each.seconds for each in large]
    yield compared_figure(item.name, "CPU s", seconds, "usual size", [each.seconds for each in usual], limit)
    yield compared_figure("", "MB", [each.mb for each in large], "usual size", [each.mb for each in usual], limit)
    if item.speedup:
        yield compared_figure("", "CPU s", seconds, "0.5.0", [each.seconds for each in earlier], Limit(below=1 / item.speedup))


def measure_item(item: Item, sites: Sequence[Site], rounds: int) -> list[Figure]:
    """All sites work at the same time, because the speed of a virtual machine changes from minute to minute."""
    with ThreadPoolExecutor() as threads:
        costs = [list(threads.map(lambda site: site.measure(item.prepare, item.work), sites)) for _ in range(rounds)]
    log(f"{item.name}: {'; '.join(map(str, costs[-1]))}")
    return list(compare(item, *zip(*costs, strict=True)))


def measure(root: Path, items: Sequence[Item], rounds: int) -> list[Figure]:
    current = releases.current().collections
    wanted = [(root / "large", current, 10), (root / "usual", current, 1)]
    if any(item.speedup for item in items):
        wanted.append((root / "earlier", releases.from_git(RELEASE_0_5_0, root / "0.5.0").collections, 10))
    log("filling the stores")
    with ExitStack() as stack:
        sites = [stack.enter_context(empty_site(*each)) for each in wanted]
        with ThreadPoolExecutor() as threads:
            list(threads.map(Site.fill, sites))
        return [figure for item in items for figure in measure_item(item, sites if item.speedup else sites[:2], rounds)]


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("names", nargs="*", help="measure only the items that have one of these texts in their name")
    parser.add_argument("--list", action="store_true", help="only list the items")
    parser.add_argument("--quick", action="store_true", help="one round, and not three")
    parser.add_argument("--report", type=Path, default=REPOSITORY / "reports" / "benchmark-sizes.json")
    options = parser.parse_args()
    items = [item for item in ITEMS if not options.names or any(each in item.name for each in options.names)]
    if not items:
        parser.error("no item has such a name: see --list")
    if options.list:
        print(*(item.name for item in items), sep="\n")
        return 0
    return run_in_directory(lambda root: measure(root, items, 1 if options.quick else 3), options.report, quick=options.quick)


if __name__ == "__main__":
    sys.exit(main())
