# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Parses the YAML files of the roles for the tests that read all of them."""

from __future__ import annotations

import typing as t

import yaml


def parse_yaml(text: str) -> t.Any:
    """`yaml.safe_load` takes several times as long."""
    return yaml.load(text, Loader=yaml.CSafeLoader)
