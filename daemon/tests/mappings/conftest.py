"""These tests send requests to a real ssod."""

from api_fixtures import admin_files, api_fleet, issued, m1  # noqa: F401
