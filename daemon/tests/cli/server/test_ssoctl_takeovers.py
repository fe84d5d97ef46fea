"""`ssoctl master candidates`, `pause` and `resume`, and the lines about takeovers in `ssoctl status`."""

from __future__ import annotations

import json
from typing import Any

import pytest
from fake_ssod import FakeSsod
from ssoctl_harness import Ssoctl
from ssoctl_samples import status_document

PAUSE = {"reason": "new switches", "by": "user:ann", "since": "2026-11-23T10:00:00Z", "until": "2026-11-23T12:00:00Z"}
CANDIDATES = {
    "master": "m1",
    "epoch": 3,
    "prevented": [],
    "candidates": [
        {"name": "m2", "fit": True, "after": 10.0, "reasons": []},
        {"name": "m3", "fit": False, "after": None, "reasons": ["its disk is full", "it is not enrolled"]},
    ],
}
TAKEOVERS: dict[str, Any] = {"after": 10.0, "prevented": [], "pauses": [], "last": None}
LAST = {
    "epoch": 3,
    "server": "m2",
    "earlier": "m1",
    "reason": "m1 was silent",
    "lost_at": "2026-11-23T09:59:48Z",
    "at": "2026-11-23T10:00:00Z",
    "acted_at": "2026-11-23T10:00:01Z",
    "seconds": 12.34,
}


def test_candidates_shows_why_a_server_cannot_take_over(fake: FakeSsod, ssoctl: Ssoctl) -> None:
    fake.answers["GET /v1/master/candidates"] = CANDIDATES
    lines = ssoctl("master", "candidates").out.splitlines()
    assert lines[0] == "the master is m1, epoch 3"
    m2, m3 = (next(line.split(maxsplit=2) for line in lines if line.startswith(name)) for name in ("m2", "m3"))
    assert m2 == ["m2", "yes", "after 10 s"]
    assert m3[:2] == ["m3", "no"]
    assert "its disk is full; it is not enrolled" in m3[2]


def test_candidates_leaves_the_choice_to_a_cluster(fake: FakeSsod, ssoctl: Ssoctl) -> None:
    fake.answers["GET /v1/master/candidates"] = CANDIDATES | {"managed_by": "cluster"}
    output = ssoctl("master", "candidates").out
    assert "the cluster chooses the next master" in output
    assert "by itself" not in output


def test_candidates_prints_a_common_reason_once(fake: FakeSsod, ssoctl: Ssoctl) -> None:
    fake.answers["GET /v1/master/candidates"] = CANDIDATES | {"prevented": ["takeovers are paused"], "candidates": []}
    assert ssoctl("master", "candidates").out.splitlines() == [
        "the master is m1, epoch 3",
        "nobody takes over by itself: takeovers are paused",
        "",
        "no other server may become the master",
    ]


@pytest.mark.parametrize(
    ("arguments", "body", "until", "expected"),
    [
        ([], {"reason": ""}, None, "until you run `ssoctl master resume`"),
        (
            ["--for", "2h", "new switches"],
            {"reason": "new switches", "seconds": 7200.0},
            "2026-11-23T12:00:00Z",
            "until 2026-11-23T12",
        ),
        (["--for", "90s"], {"reason": "", "seconds": 90.0}, "2026-11-23T12:00:00Z", "until 2026-11-23T12"),
    ],
)
def test_pause_shows_when_it_ends(
    fake: FakeSsod, ssoctl: Ssoctl, arguments: list[str], body: dict[str, object], until: str | None, expected: str
) -> None:
    fake.answers["POST /v1/master/pause"] = PAUSE | {"until": until}
    assert expected in ssoctl("master", "pause", *arguments).out
    assert fake.requests[0].body == body


@pytest.mark.parametrize("text", ["2", "two hours", "0h", "-1h", "99999999999999d"])
def test_pause_refuses_an_invalid_duration(fake: FakeSsod, ssoctl: Ssoctl, text: str) -> None:
    result = ssoctl("master", "pause", f"--for={text}")
    assert result.code == 2
    assert "write 30m, 2h or 1d" in result.err
    assert fake.requests == []


def test_resume_lists_the_pauses_that_it_ended(fake: FakeSsod, ssoctl: Ssoctl) -> None:
    fake.answers["POST /v1/master/resume"] = {"ended": [PAUSE]}
    assert ssoctl("master", "resume").out == "ended the pause by user:ann since 2026-11-23T10:00:00Z (new switches)\n"
    fake.answers["POST /v1/master/resume"] = {"ended": []}
    assert ssoctl("master", "resume").out == "takeovers were not paused\n"
    assert ssoctl("master", "resume", "upgrade").out == "there was no such pause\n"
    assert [each.body for each in fake.requests] == [{}, {}, {"reason": "upgrade"}]


def test_json_option_prints_the_answers_of_ssod(fake: FakeSsod, ssoctl: Ssoctl) -> None:
    fake.answers |= {
        "GET /v1/master/candidates": CANDIDATES,
        "POST /v1/master/pause": PAUSE,
        "POST /v1/master/resume": {"ended": [PAUSE]},
    }
    assert json.loads(ssoctl("master", "candidates", "--json").out) == CANDIDATES
    assert json.loads(ssoctl("master", "pause", "--json").out) == PAUSE
    assert json.loads(ssoctl("master", "resume", "--json").out) == {"ended": [PAUSE]}


def test_status_shows_whether_a_standby_would_take_over(fake: FakeSsod, ssoctl: Ssoctl) -> None:
    """If none would, the line gives the reason. The status also describes the last takeover. Without automatic takeovers, there is
    no such line.
    """
    fake.answers["GET /v1/status"] = status_document()
    assert "takeover" not in ssoctl("status").out.lower()
    fake.answers["GET /v1/status"] = status_document() | {"takeovers": TAKEOVERS | {"last": LAST}}
    expected = " ".join(ssoctl("status").out.split())
    assert "takeover by a standby, 10 s after the master was last heard of" in expected
    assert "last takeover 2026-11-23T10:00:00Z, by m2 from m1, which took 12.3 s: m1 was silent" in expected
    fake.answers["GET /v1/status"] = status_document() | {"takeovers": TAKEOVERS | {"prevented": ["takeovers are paused"]}}
    assert "NO TAKEOVER takeovers are paused" in " ".join(ssoctl("status").out.split())
