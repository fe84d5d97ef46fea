"""What the status page shows for a healthy environment, after failures, and after a promotion."""

from __future__ import annotations

import re
import signal
import socket
from collections.abc import Callable

import pytest
from api_requests import Files
from browser_page import PHONE, BrowserPage
from db_connect import connect_with_long_timeouts
from page_servers import FleetFactory, at
from playwright.sync_api import expect
from postgres import Postgres
from servers import OWN_GROUP, OWN_USER, Fleet

pytestmark = pytest.mark.slow

OpenPage = Callable[..., BrowserPage]


def test_page_shows_a_healthy_environment(healthy: Fleet, open_page: OpenPage) -> None:
    """The page shows the master and the time of its promotion, epoch and key ids, each server, the ages of backup and certificate,
    and the latest actions.
    """
    m1, s1 = healthy["m1"], healthy["s1"]
    s1.enrol()  # so that its own audit log has an action
    view = open_page(at(s1))
    view.expect_title_prefix("\u2714 attached \u00b7 s1")
    assert str(view.page.get_attribute("#icon", "href")).startswith("data:image/svg+xml,")
    status = s1.ok("GET", "/v1/status")
    view.expect_text("#sentence", status["server"]["sentence"])
    environment = view.page.inner_text("#environment")
    assert re.search(r"master\s+m1\s+master since\s+\d{4}-\d\d-\d\d \d\d:\d\d:\d\d UTC \(\d+ s ago\)\s+epoch\s+1", environment)
    assert status["environment"]["current_key_id"] in environment
    assert re.search(r"backup\s+verified, at test: .* ago\)", environment)
    assert re.search(r"certificate\s+until .* UTC, 399 days left", view.page.inner_text("#server"))
    for name, position in (("m1", "master"), ("m2", "standby"), ("s1", "server, this one")):
        assert re.search(rf"{name}\s+{position}\s+\u2714 attached\s", view.row(name))
    assert not view.page.is_visible("#commands")
    ticking = view.page.locator("#environment [data-since]").first
    expect(ticking).not_to_have_text(ticking.inner_text())
    assert any(re.search(rf"UTC \(\d+ s ago\)\s+{OWN_USER}\s+enrol server\s+s1\s+allowed", act) for act in view.audit_entries())
    with socket.socket() as unused:  # it does not listen, so it refuses connections
        unused.bind(("127.0.0.1", 0))
        m1.ok("PUT", "/v1/servers/s9", {"address": f"127.0.0.1:{unused.getsockname()[1]}"})
        view.expect_text("#concerns", "s9 is unknown: it has never reported its state")
        view.expect_title_prefix("! attached")
        m1.ok("DELETE", "/v1/servers/s9")
    view.expect_title_prefix("\u2714 attached")


def test_page_updates_after_a_lost_master_and_a_promotion(fleet: FleetFactory, open_page: OpenPage) -> None:
    """The page of another server needs no reload. It says what still works and what to do, and returns to normal afterwards."""
    ready = fleet("m1", "m2", "s1")
    m1, m2, s1 = ready.servers
    view, phone = open_page(at(s1)), open_page(at(s1), **PHONE, color_scheme="dark")
    view.expect_title_prefix("\u2714 attached")

    m1.stop(signal.SIGKILL)
    view.expect_text("#word", "\u2716 DETACHED")
    view.expect_title_prefix("\u2716 detached \u00b7 s1")
    said = view.expect_text("#sentence", "detached: master m1 not seen for ").inner_text()
    assert "decrypting from cache, refusing to encrypt" in said
    view.expect_text("#commands code", "ansible-playbook holdfast.sso.promote_master -i INVENTORY -e sso_new_master=m2")
    expect(view.page.locator("#servers tbody tr").nth(1)).to_contain_text("detached")
    assert "\u2716 not reached" in view.row("m1")
    assert "this server does not reach it: m1 (127.0.0.1:" in view.row("m1")
    phone.expect_text("#word", "DETACHED")
    assert not phone.scrolls_sideways

    assert m2.ok("POST", "/v1/master/activate", {"expected_epoch": 1})["epoch"] == 2
    view.expect_text("#word", "ATTACHED")
    assert re.search(r"master\s+m2\s+master since\s+.* \(\d+ s ago\)\s+epoch\s+2", view.page.inner_text("#environment"))
    view.expect_text("#concerns", "m1 is behind: it last reported epoch 1, and this is epoch 2")
    expect(view.page.locator("#servers tbody tr").nth(1)).to_contain_text("attached")
    assert not view.page.is_visible("#commands")


def test_page_shows_that_takeovers_are_paused(fleet: FleetFactory, open_page: OpenPage) -> None:
    """Otherwise, it shows after what time a standby replaces a lost master automatically."""
    m1 = fleet("m1").servers[0]
    m1.stop()
    m1.configure("master", 'promotion = "automatic"')
    m1.start()
    view = open_page(at(m1))
    view.expect_title_prefix("\u2714 attached")
    view.expect_text("#environment", "is replaced after 10 s")
    m1.ok("POST", "/v1/master/pause", {"reason": "new switches"})
    view.expect_text("#environment", "! is not replaced: takeovers are paused until somebody runs")
    view.expect_text("#concerns", "(new switches)")
    view.expect_title_prefix("! attached")


def test_page_marks_its_data_as_old_after_the_server_was_killed(fleet: FleetFactory, open_page: OpenPage) -> None:
    """The warning is clearly visible and contains the time. When the server is back, the page returns to normal."""
    m1 = fleet("m1").servers[0]
    view = open_page(at(m1))
    view.outage = True
    view.expect_title_prefix("\u2714 attached")
    m1.stop(signal.SIGKILL)
    view.expect_text("#lost", "No answer from this server since ")
    view.expect_text("#lost", "What is below is what it last said.")
    view.expect_title_prefix("\u2716 no answer \u00b7 m1")
    assert view.page.locator("body.stale").count() == 1
    assert "attached: this server is the master" in view.page.inner_text("#sentence")
    m1.start()
    view.expect_title_prefix("\u2714 attached")
    assert not view.page.is_visible("#lost")
    assert view.page.locator("body.stale").count() == 0


def test_page_reports_a_frozen_server(fleet: FleetFactory, open_page: OpenPage) -> None:
    """The server accepts connections but does not answer. The page must not present old data as current."""
    m1 = fleet("m1").servers[0]
    view = open_page(at(m1))
    view.expect_title_prefix("\u2714 attached")
    m1.send(signal.SIGSTOP)
    view.expect_text("#lost", "It is silent for 12 s.")
    m1.send(signal.SIGCONT)
    view.expect_title_prefix("\u2714 attached")


@pytest.mark.parametrize(("lose", "bring_back"), [("stop", "start"), ("freeze", "thaw")])
def test_page_shows_the_last_known_state_without_the_database(
    fleet: FleetFactory, open_page: OpenPage, own_postgres: Postgres, lose: str, bring_back: str
) -> None:
    """The page says so, with the time. This also holds if the database accepts connections but does not answer."""
    m1, s1 = fleet("m1", "s1", on=own_postgres).servers
    view = open_page(at(s1))
    view.expect_title_prefix("\u2714 attached")
    getattr(own_postgres, lose)()
    view.expect_text("#remembered", "The SSO database does not answer. This is what this server last read in it, at ")
    view.expect_text("#concerns", "the SSO database cannot be reached")
    assert not view.page.is_visible("#lost")
    assert "m1" in view.page.inner_text("#environment")
    assert "master" in view.row("m1")
    getattr(own_postgres, bring_back)()
    view.expect_title_prefix("\u2714 attached")
    assert not view.page.is_visible("#remembered")
    assert m1.status()["state"] == "attached"


@pytest.mark.parametrize("width", [320, 360, 768, 1280])
def test_page_fits_every_screen_width(healthy: Fleet, open_page: OpenPage, width: int) -> None:
    """On a phone, each server is shown as a card whose values still have labels."""
    view = open_page(at(healthy["m2"]), viewport={"width": width, "height": 740})
    view.expect_title_prefix("\u2714 attached")
    assert not view.scrolls_sideways
    assert view.page.get_by_role("table", name="Servers").get_by_role("row").count() == 4
    assert view.page.get_by_role("columnheader", name="state").count() == 1
    shown = view.page.locator("#servers tbody td").nth(1)
    before = shown.evaluate("cell => getComputedStyle(cell, '::before').content")
    assert (before != "none") == (width < 800)


def test_page_breaks_lines_only_between_words(fleet: FleetFactory, open_page: OpenPage) -> None:
    """A long name in the audit log must neither squeeze the other columns nor widen the page."""
    m1 = fleet("m1")["m1"]
    m1.ok("PUT", f"/v1/applications/{'a1' * 64}", {"fields": [{"name": "pin"}]})
    view = open_page(at(m1))
    view.expect_text("#acts td", "a1a1")
    for width in (320, 360, 801, 960, 1280):
        view.page.set_viewport_size({"width": width, "height": 740})
        assert (view.broken_words, view.scrolls_sideways) == ([], False), width


def test_light_and_dark_schemes_have_enough_contrast(healthy: Fleet, open_page: OpenPage) -> None:
    """The browser's setting selects the scheme. WCAG requires a contrast of 4.5 for text of this size."""
    grounds = set()
    for scheme in ("light", "dark"):
        view = open_page(at(healthy["s1"]), color_scheme=scheme)
        view.expect_title_prefix("\u2714 attached")
        grounds.add(view.page.evaluate("getComputedStyle(document.body).backgroundColor"))
        for level in ("well", "warning", "alarm"):
            view.page.evaluate("level => { document.getElementById('state').className = `box ${level}`; }", level)
            for selector in ("#word", "#sentence", "dt", "dd", "th", "td", "td span.well", ".note, footer p"):
                assert view.contrast(selector) >= 4.5, (scheme, level, selector)
    assert len(grounds) == 2


def test_page_warns_of_a_rejected_row(fleet: FleetFactory, open_page: OpenPage) -> None:
    ready = fleet("m1")
    view = open_page(at(ready["m1"]))
    view.expect_title_prefix("\u2714 attached")
    assert re.search(r"rights\s+checked", view.page.inner_text("#server"))
    engine = connect_with_long_timeouts(ready.url)
    with engine.begin() as connection:
        connection.exec_driver_sql("INSERT INTO role_member (role, principal) VALUES ('sso_auditor', 'user:eve')")
    engine.dispose()
    view.expect_title_prefix("! attached")
    view.expect_text("#server", "1: see ssoctl rights check")


def test_html_in_names_is_shown_as_text(healthy: Fleet, open_page: OpenPage, issued: Callable[..., Files]) -> None:
    """The names of callers and objects are shown as plain text, and never run as code."""
    m1 = healthy["m1"]
    name = "<img src=x onerror=alert(1)>"
    assert m1.call("GET", "/v1/secret", files=issued(name))[0] == 403
    body = {"external_id": "x", "credentials": {}}
    m1.ok("PUT", "/v1/applications/people", {"type": "individual", "fields": [{"name": "pin"}], "users": [OWN_GROUP]})
    m1.call("PUT", "/v1/applications/people/mappings/user:%3Cscript%3Ealert(2)%3C%2Fscript%3E", body)
    view = open_page(at(m1))
    dialogs: list[str] = []
    view.page.on("dialog", lambda dialog: dialogs.append(dialog.message))
    view.expect_text("#acts td", f"certificate:{name}")
    view.expect_text("#acts td", "<script>alert(2)</script>")
    assert view.page.locator("img").count() == 0
    assert view.page.locator("script").count() == 1
    assert dialogs == []


def test_security_policy_blocks_foreign_code_and_requests(healthy: Fleet, open_page: OpenPage) -> None:
    """It prevents other scripts, HTML from strings, requests to other servers, and use in a frame."""
    view = open_page(at(healthy["m2"]))
    view.expect_title_prefix("\u2714 attached")
    policy = view.headers["content-security-policy"]
    assert "default-src 'none'" in policy
    assert "unsafe" not in policy
    assert view.headers["cache-control"] == "no-store"
    assert view.headers["x-frame-options"] == "DENY"
    assert view.page.evaluate("try { document.body.innerHTML = '<b>x</b>'; 'markup' } catch (error) { error.name }") == "TypeError"
    with socket.create_server(("127.0.0.1", 0)) as silent:  # without the policy, the request would reach it and wait
        address = f"http://127.0.0.1:{silent.getsockname()[1]}/"
        sending = f"fetch('{address}', {{signal: AbortSignal.timeout(2000)}})"
        assert view.page.evaluate(f"{sending}.then(() => 'sent', (error) => error.name)") == "TypeError"
    added = "document.createElement('a').setAttribute('onclick', 'alert(1)'); 'set'"
    assert view.page.evaluate(f"try {{ {added} }} catch (error) {{ error.name }}") == "TypeError"
    assert "Content Security Policy" in " ".join(view.console_errors)  # the browser has reported what it blocked
    view.console_errors.clear()


def test_the_command_can_be_copied(healthy: Fleet, open_page: OpenPage) -> None:
    """The button then says so. The test adds the command with a script, because no master is dead."""
    view = open_page(at(healthy["m2"]), permissions=["clipboard-read", "clipboard-write"])
    view.expect_title_prefix("\u2714 attached")
    view.page.evaluate("document.body.append(commandLine('run this'))")  # each refresh hides the place of the real commands
    view.page.get_by_role("button", name="Copy").click()
    view.expect_text("button", "Copied")
    assert view.page.evaluate("navigator.clipboard.readText()") == "run this"
