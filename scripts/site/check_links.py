"""Fails if a link in the built site leads to no file or no anchor. It does not follow links to other sites.

Sphinx cannot check this, because the changelog and the modules' pages have links and anchors in raw HTML.
"""

import os
import sys
from html.parser import HTMLParser
from pathlib import Path
from urllib.parse import unquote, urlsplit


class Page(HTMLParser):
    """The links and the anchors of one HTML file."""

    def __init__(self, file: Path) -> None:
        super().__init__()
        self.links: set[str] = set()
        self.anchors: set[str] = set()
        self.feed(file.read_text(encoding="utf-8"))

    def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        self.links.update(value for name, value in attrs if value and name in ("href", "src"))
        self.anchors.update(value for name, value in attrs if value and name == "id")


def find_broken_links(site: Path) -> list[str]:
    """Return a message for each broken link of the site in this folder."""
    pages = {file: Page(file) for file in sorted(site.rglob("*.html"))}
    messages = []
    for file, page in pages.items():
        for link in sorted(page.links):
            url = urlsplit(link)
            if url.scheme:
                continue
            target = Path(os.path.normpath(file.parent / unquote(url.path))) if url.path else file
            if not (target.is_relative_to(site) and target.is_file()):
                messages.append(f"{file.relative_to(site)}: the link {link} leads to no file that git knows")
            elif url.fragment and target in pages and unquote(url.fragment) not in pages[target].anchors:
                messages.append(f"{file.relative_to(site)}: the link {link} leads to no heading or anchor")
    return messages


if __name__ == "__main__":
    sys.exit("\n".join(find_broken_links(Path(sys.argv[1]).resolve())) or None)
