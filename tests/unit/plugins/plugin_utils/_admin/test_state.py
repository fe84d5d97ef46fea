# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which copy of the state a run uses. Root on a server can neither forge a copy, nor make an old one win."""

import base64
import dataclasses

import pytest
from ansible_collections.holdfast.sso.plugins.plugin_utils._admin.state import Authority, State, choose_state, conflict_errors, open_state, seal_state
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.admin_key import AdminKey

KEY = AdminKey("a" * 32)
STATE, OTHER_STATE = State(authorities=[Authority("certificate", "the key of the CA")], former=[], recipients=["age1ann"], retired=[]), State(step="trust")
PRESENT = seal_state(STATE, KEY, 10)


def test_only_the_key_opens_a_state() -> None:
    assert (open_state(PRESENT, KEY), open_state(PRESENT, KEY.replace(""))) == (STATE, None)
    assert b"the key of the CA" not in base64.b64decode(PRESENT.splitlines()[1])
    assert "the key of the CA" not in repr(STATE)


def test_no_altered_state_opens() -> None:
    header, body = PRESENT.splitlines()
    content = base64.b64decode(body)
    bodies = [content[:place] + bytes([content[place] ^ 1]) + content[place + 1 :] for place in range(len(content))]
    altered = [f"{header}\n{base64.b64encode(each).decode()}\n" for each in (*bodies, content[:-1], content[:5], b"")]
    altered += [f"{header[:place]}x{header[place + 1 :]}\n{body}\n" for place in range(len(header))]
    assert [each for each in (*altered, "", "ä\nö", "\udcff\nAAAA") if open_state(each, KEY)] == []


@pytest.mark.parametrize(
    ("copy", "error"),
    [
        pytest.param(PRESENT, "", id="the same"),
        pytest.param(seal_state(STATE, KEY, 10), "", id="sealed again"),
        pytest.param(seal_state(OTHER_STATE, KEY, 9), "", id="replayed"),
        pytest.param(seal_state(OTHER_STATE, KEY.replace(""), 9), "", id="under an earlier key"),
        pytest.param("no state", "", id="no header"),
        pytest.param(seal_state(OTHER_STATE, KEY, 9).replace(" 9 ", " 11 "), "a state that is altered", id="replayed with a higher number"),
        pytest.param(seal_state(OTHER_STATE, KEY, 10), "differs from that of another server", id="two contents with one number"),
        pytest.param(seal_state(STATE, KEY.replace(""), 11), "a newer state, which this admin key does not open", id="under a newer key"),
        pytest.param(seal_state(STATE, dataclasses.replace(KEY.replace(""), environment="b" * 32), 1), "another environment", id="another id"),
    ],
)
def test_other_copy_never_wins_and_is_refused_unless_it_is_older(copy: str, error: str) -> None:
    copies = {"m1": PRESENT, "m2": copy}
    assert choose_state(copies, KEY) == PRESENT
    errors = conflict_errors(copies, KEY, PRESENT)
    assert (errors[0].startswith("m2 has") and error in errors[0]) if error else errors == []


def test_highest_number_wins_on_whichever_server() -> None:
    old = seal_state(OTHER_STATE, KEY, 9)
    assert [choose_state(dict(zip("ab", copies, strict=False)), KEY) for copies in ([old, PRESENT], [PRESENT, old], [])] == [PRESENT, PRESENT, ""]
