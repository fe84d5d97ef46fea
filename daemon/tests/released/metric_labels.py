"""Lists the labels of ssod's metrics, because alerts and dashboards select by them."""

from __future__ import annotations

from prometheus_client.parser import text_string_to_metric_families


def labels(metrics: str) -> list[str]:
    """`METRIC{LABEL}` for each label in a text of `/metrics`."""
    samples = (sample for family in text_string_to_metric_families(metrics) for sample in family.samples)
    own = (sample for sample in samples if sample.name.startswith("ssod_") and not sample.name.endswith("_created"))
    return sorted({f"{sample.name}{{{label}}}" for sample in own for label in sample.labels})
