"""A TCP relay that adds SECONDS to each round trip, for a kernel without netem. Usage: delay.py OWN_ADDRESS TARGET_ADDRESS PORT SECONDS"""

from __future__ import annotations

import asyncio
import contextlib
import sys

OWN_ADDRESS, TARGET_ADDRESS, PORT, ONE_WAY_SECONDS = sys.argv[1], sys.argv[2], int(sys.argv[3]), float(sys.argv[4]) / 2


async def forward(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    loop = asyncio.get_running_loop()
    with contextlib.suppress(OSError):
        while data := await reader.read(65536):
            loop.call_later(ONE_WAY_SECONDS, writer.write, data)
    loop.call_later(ONE_WAY_SECONDS, writer.close)


async def relay(client_reader: asyncio.StreamReader, client_writer: asyncio.StreamWriter) -> None:
    target_reader, target_writer = await asyncio.open_connection(TARGET_ADDRESS, PORT)
    await asyncio.gather(forward(client_reader, target_writer), forward(target_reader, client_writer))


async def main() -> None:
    await (await asyncio.start_server(relay, OWN_ADDRESS, PORT)).serve_forever()


asyncio.run(main())
