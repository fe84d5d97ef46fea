"""Reads and extends a list of all released interfaces: `ssod.json` or `collection.json` in this directory.

`releases` has the releases, the oldest first. `places` has the lines of each place, under the releases that offered them: "A"
means A and all later ones, and "A..B" means those from A to B.
"""

from __future__ import annotations

import json
from dataclasses import asdict, dataclass, field
from pathlib import Path

from comparison import Surface

SSOD_LIST, COLLECTION_LIST = Path(__file__).with_name("ssod.json"), Path(__file__).with_name("collection.json")


@dataclass
class InterfaceList:
    releases: list[str] = field(default_factory=list)
    places: dict[str, dict[str, list[str]]] = field(default_factory=dict)

    @classmethod
    def read(cls, file: Path) -> InterfaceList:
        return cls(**json.loads(file.read_text("utf-8")))

    def write(self, file: Path) -> None:
        """Each entry has its own line, so that a diff shows what a release adds."""
        document = asdict(self) | {"places": dict(sorted(self.places.items()))}
        file.write_text(json.dumps(document, indent=1, ensure_ascii=False) + "\n", "utf-8")

    def offered_by(self, release: str) -> Surface:
        surface: Surface = {}
        for place, spans in self.places.items():
            if groups := [lines for span, lines in spans.items() if self._includes(span, release)]:
                surface[place] = sorted(line for lines in groups for line in lines)
        return surface

    def _includes(self, span: str, release: str) -> bool:
        first, _, last = span.partition("..")
        return self.releases.index(first) <= self.releases.index(release) <= self.releases.index(last or self.releases[-1])

    def add_release(self, release: str, surface: Surface) -> None:
        assert release not in self.releases, f"{release} is recorded already"
        for place in self.places.keys() | surface.keys():
            spans, new = self.places.setdefault(place, {}), set(surface.get(place, ()))
            open_spans = [span for span in spans if ".." not in span]
            for span in open_spans:
                if place not in surface:
                    spans[f"{span}..{self.releases[-1]}"] = spans.pop(span)
                    continue
                if gone := [line for line in spans[span] if line not in new]:
                    spans[f"{span}..{self.releases[-1]}"] = gone
                    spans[span] = [line for line in spans[span] if line in new]
                new -= set(spans[span])
            if new or (place in surface and not open_spans):
                spans[release] = sorted(new)
        self.releases.append(release)
