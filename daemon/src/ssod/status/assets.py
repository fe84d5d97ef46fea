"""Combines the three files of the status page into one, which loads nothing else. Its headers make browsers enforce this."""

import base64
import hashlib
from importlib.resources import files
from typing import Final


def _read_status_page_asset(name: str) -> str:
    return files("ssod.status").joinpath(name).read_text("utf-8")


def _csp_hash(text: str) -> str:
    return f"'sha256-{base64.b64encode(hashlib.sha256(text.encode()).digest()).decode()}'"


_STATUS_PAGE_CSS, _STATUS_PAGE_SCRIPT = _read_status_page_asset("page.css"), _read_status_page_asset("page.js")

STATUS_PAGE_HTML: Final = (
    _read_status_page_asset("page.html")
    .replace("/* page.css */", _STATUS_PAGE_CSS)
    .replace("/* page.js */", _STATUS_PAGE_SCRIPT)
    .encode()
)

# The browser may use only this style sheet and this script. Data may come only from this server, and scripts cannot insert a string
# as HTML.
_CONTENT_SECURITY_POLICY: Final = "; ".join(
    [
        "default-src 'none'",
        f"style-src {_csp_hash(_STATUS_PAGE_CSS)}",
        f"script-src {_csp_hash(_STATUS_PAGE_SCRIPT)}",
        "connect-src 'self'",
        "img-src data:",
        "base-uri 'none'",
        "form-action 'none'",
        "frame-ancestors 'none'",
        "require-trusted-types-for 'script'",
        "trusted-types 'none'",
    ]
)

STATUS_PAGE_HEADERS: Final = (
    (b"content-security-policy", _CONTENT_SECURITY_POLICY.encode()),
    (b"x-frame-options", b"DENY"),
    (b"x-content-type-options", b"nosniff"),
    (b"referrer-policy", b"no-referrer"),
    (b"cross-origin-opener-policy", b"same-origin"),
    (b"cross-origin-resource-policy", b"same-origin"),
)
