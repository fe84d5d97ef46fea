"""Queries the Prometheus and the Alertmanager of an environment."""

from __future__ import annotations

from typing import Any
from urllib.parse import quote

from .environment import Environment
from .hosts import parse_response
from .waiting import wait_for

PROMETHEUS_PORT, ALERTMANAGER_PORT = 9090, 9093
UP = 'sum(up{job="ssod"})'


class Prometheus:
    """`rules` has the expression of each alert."""

    def __init__(self, env: Environment) -> None:
        self._env = env
        (self.host,) = env.groups["sso_monitoring"]["hosts"]
        groups = self._get(PROMETHEUS_PORT, "/api/v1/rules")["data"]["groups"]
        self.rules: dict[str, str] = {rule["name"]: rule["query"] for group in groups for rule in group["rules"]}

    def _get(self, port: int, path: str) -> Any:
        """bash sends the request, because Python would need 0.1 s to start."""
        command = f"exec 3<>/dev/tcp/127.0.0.1/{port} && cat >&3 && cat <&3"
        status, document = parse_response(self._env.ssh_bytes(self.host, command, stdin=f"GET {path} HTTP/1.0\r\n\r\n".encode()))
        assert status == 200, document
        return document

    def alerts(self) -> dict[str, Any]:
        """The alerts that Alertmanager would send to people now, by name."""
        return {alert["labels"]["alertname"]: alert for alert in self._get(ALERTMANAGER_PORT, "/api/v2/alerts")}

    def query(self, expression: str) -> list[Any]:
        return list(self._get(PROMETHEUS_PORT, f"/api/v1/query?query={quote(expression)}")["data"]["result"])

    def value(self, expression: str) -> float | None:
        series = self.query(expression)
        return float(series[0]["value"][1]) if series else None

    def first_true(self, condition: str, after: float) -> float:
        """Wait until a condition has been true since `after`. Returns the first such time. Both times are seconds since 1970."""
        return wait_for(lambda: self.value(f"min_over_time(timestamp({condition} and timestamp({condition}) >= {after:.3f})[5m:1s])"), condition)

    def wait_until_healthy(self) -> None:
        wait_for(lambda: self.value(UP) == len(self._env.servers) and self.value("sum(ssod_master_active)") == 1, "Prometheus sees all servers and one master")
