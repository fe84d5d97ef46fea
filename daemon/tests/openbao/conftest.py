"""These tests send requests to a real ssod."""

from api_fixtures import admin_files, dump, edge_fleet, issued, m1, without_a_trace  # noqa: F401
