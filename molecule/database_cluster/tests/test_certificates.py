"""PostgreSQL has a certificate with the name of the SSO server on its host."""

from __future__ import annotations

from support.cluster import Cluster
from support.environment import Environment

# Prints the status, and a refusal. It never prints the keyring.
ASK = """
import http.client, ssl, sys
directory, name, address = sys.argv[1:]
context = ssl.create_default_context(cafile=f"{directory}/ca.pem")
context.load_cert_chain(f"{directory}/server.pem", f"{directory}/server.key")
connection = http.client.HTTPConnection(address, timeout=30)
connection.connect()
connection.sock = context.wrap_socket(connection.sock, server_hostname=name)
connection.request("GET", "/v1/peer/keyring")
answer = connection.getresponse()
print(answer.status, "" if answer.status == 200 else answer.read().decode())
"""


def test_only_ssod_gets_the_keyring_on_a_database_host(env: Environment, cluster: Cluster) -> None:
    cluster.wait_until_healthy()
    master, standby = cluster.master_and_standby()
    address = env.settings(master)["server"]["address"]

    def ask(host: str, user: str, directory: str) -> str:
        return env.ssh(host, f"cd / && runuser -u {user} -- python3 - {directory} {master} {address}", stdin=ASK.encode())

    assert ask(standby, "ssod", "/etc/ssod/tls").strip() == "200"
    for host in cluster.members:
        answer = ask(host, "postgres", "/etc/postgresql/tls")
        assert answer.startswith("403") and f"the certificate of {host} is not that of ssod" in answer, answer
