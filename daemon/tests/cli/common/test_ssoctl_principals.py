"""`ssoctl` warns about users and groups that do not exist on this host."""

from __future__ import annotations

import json

from fake_ssod import FakeSsod
from ssoctl_harness import Ssoctl
from ssoctl_samples import APPLICATION

UNKNOWN = "group:DomainName\\AppUserGroup"


def test_application_put_removes_no_list_that_the_file_lacks(fake: FakeSsod, ssoctl: Ssoctl) -> None:
    fake.answers["GET /v1/applications/billing"] = APPLICATION | {"users": ["user:root"]}
    result = ssoctl("application", "put", "billing", "-", stdin=b'{"administrators": []}')
    assert (result.code, "the JSON has no users" in result.err) == (2, True)


def test_application_accepts_an_unknown_group_with_a_warning(fake: FakeSsod, ssoctl: Ssoctl) -> None:
    """Another host may have it. Certificates are not looked up, because no name service lists them."""
    users = [UNKNOWN, "group:root", "user:root", "certificate:a.example"]
    written = APPLICATION | {"users": users, "administrators": [], "plan": {"changes": ["x"], "destroys": []}}
    fake.answers |= {"GET /v1/applications/billing": APPLICATION, "PUT /v1/applications/billing": written}
    for arguments in (["put", "billing", "-"], ["enable", "billing"]):
        result = ssoctl("application", *arguments, stdin=json.dumps({"users": users, "administrators": []}).encode())
        assert result.code == 0
        assert f"this host does not know {UNKNOWN}: this gives nobody access" in result.err
