"""These tests send requests to a real ssod."""

from api_fixtures import dump, edge_fleet, face, issued, m1, without_a_trace  # noqa: F401
