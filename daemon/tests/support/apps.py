"""Creates an App with only the collaborators that a test needs."""

from __future__ import annotations

from typing import Any

from ssod.api.app import App, AppContext, Route


def create_app(routes: list[Route], callers: Any, *, denials: Any = None, admit: Any = None) -> App:
    return App(routes, AppContext(callers=callers, tracking_prefix="t", denials=denials, observe=lambda *_: None, admit=admit))
