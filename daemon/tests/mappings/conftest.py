"""These tests send requests to a real ssod."""

from api_fixtures import edge_fleet, face, issued, m1  # noqa: F401
