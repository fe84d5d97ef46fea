"""A page in a browser. Errors in the console and requests to other servers are recorded."""

from __future__ import annotations

import os
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any
from urllib.parse import urlsplit

from needs import find_program
from playwright.sync_api import Browser, Locator, expect, sync_playwright

# In milliseconds. A page updates every two seconds, and a server notices within a few seconds that its master is dead.
TIMEOUT_MS = 60_000
expect.set_options(timeout=TIMEOUT_MS)
PHONE = {"viewport": {"width": 360, "height": 740}}

# The contrast between an element's text and its background, as WCAG 2 defines it.
_CONTRAST = """selector => {
  const rgb = (colour) => colour.match(/[\\d.]+/g).map(Number);
  const light = (colour) => {
    const [r, g, b] = rgb(colour).map((part) => part / 255).map((c) => c <= 0.04045 ? c / 12.92 : ((c + 0.055) / 1.055) ** 2.4);
    return 0.2126 * r + 0.7152 * g + 0.0722 * b;
  };
  const element = document.querySelector(selector);
  let behind = element;
  while (behind && rgb(getComputedStyle(behind).backgroundColor)[3] === 0) behind = behind.parentElement;
  const two = [getComputedStyle(element).color, getComputedStyle(behind).backgroundColor].map(light).sort((a, b) => b - a);
  return (two[0] + 0.05) / (two[1] + 0.05);
}"""

# The words that begin on one line and end on the next. A key id is no word.
_BROKEN_WORDS = """() => {
  const broken = [], texts = document.createTreeWalker(document.querySelector("main"), NodeFilter.SHOW_TEXT);
  while (texts.nextNode()) {
    if (texts.currentNode.parentElement.closest("thead")) continue;  // hidden on a phone
    for (const word of texts.currentNode.data.matchAll(/\\b[a-z]+\\b/gi)) {
      const range = new Range();
      range.setStart(texts.currentNode, word.index);
      range.setEnd(texts.currentNode, word.index + word[0].length);
      if (new Set([...range.getClientRects()].map((box) => box.top)).size > 1) broken.push(word[0]);
    }
  }
  return broken;
}"""


@contextmanager
def running_browser() -> Iterator[Browser]:
    arguments = ["--no-sandbox"] if os.getuid() == 0 else []  # root cannot use the sandbox. Only this page is opened
    with sync_playwright() as playwright:
        browser = playwright.chromium.launch(executable_path=find_program("chromium"), args=arguments)
        yield browser
        browser.close()


class BrowserPage:
    """`console_errors` are the messages in the console, including violations of the security policy. `asked` are the origins of all
    requests.
    """

    def __init__(self, browser: Browser, url: str, options: dict[str, Any]) -> None:
        self.url = url
        self.console_errors: list[str] = []
        self.asked: set[str] = set()
        # Whether to ignore Chromium's own messages about a server that is down or refuses.
        self.outage = False
        self._context = browser.new_context(**{"viewport": {"width": 960, "height": 900}} | options)
        self.page = self._context.new_page()
        self.page.set_default_timeout(TIMEOUT_MS)
        self.page.on("console", lambda message: self.console_errors.append(message.text))
        self.page.on("pageerror", lambda error: self.console_errors.append(str(error)))
        self.page.on("request", lambda request: self._record_message(request.url))
        answer = self.page.goto(url)
        assert answer is not None
        self.headers = answer.headers

    def _record_message(self, url: str) -> None:
        if not url.startswith("data:"):
            self.asked.add("{0.scheme}://{0.netloc}".format(urlsplit(url)))

    def expect_text(self, selector: str, text: str) -> Locator:
        """The element, as soon as it contains this text."""
        found = self.page.locator(selector).filter(has_text=text).first
        expect(found).to_be_visible(timeout=TIMEOUT_MS)
        return found

    def row(self, server: str) -> str:
        """The table's row for a server."""
        rows = self.page.locator("#servers tbody tr")
        return rows.filter(has=self.page.locator("strong", has_text=server)).inner_text()

    def audit_entries(self) -> list[str]:
        return self.page.locator("#acts tbody tr").all_inner_texts()

    def expect_title_prefix(self, sign: str) -> None:
        self.page.wait_for_function("sign => document.title.startsWith(sign)", arg=sign)

    @property
    def scrolls_sideways(self) -> bool:
        return bool(self.page.evaluate("document.documentElement.scrollWidth > document.documentElement.clientWidth"))

    def contrast(self, selector: str) -> float:
        return float(self.page.evaluate(_CONTRAST, selector))

    @property
    def broken_words(self) -> list[str]:
        return list(self.page.evaluate(_BROKEN_WORDS))

    def close(self) -> None:
        self._context.close()
        console_errors = [each for each in self.console_errors if not (self.outage and each.startswith("Failed to load resource"))]
        assert console_errors == []
        assert self.asked == {self.url.rstrip("/")}
