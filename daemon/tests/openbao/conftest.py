"""These tests send requests to a real ssod."""

from api_fixtures import admin_files, api_fleet, dump, issued, m1, no_side_effects  # noqa: F401
