# SPDX-License-Identifier: Apache-2.0
"""Runs the proxy of delay.c, and counts round trips in its log."""

import sys
import time
from contextlib import ExitStack
from pathlib import Path
from typing import NamedTuple

from Benchmarks.servers.processes import Process, free_port, temporary_folder, wait_until

QUIET_SECONDS = 0.3


class Packet(NamedTuple):
    kind: str
    entered: float
    left: float

    @property
    def is_from_client(self) -> bool:
        return self.kind in ("connect", "request")


class Proxy:
    """Adds `round_trip` seconds between its `port` and a server."""

    def __init__(self, stack: ExitStack, program: str, server_port: int, round_trip: float, logs: bool = False) -> None:
        self.port = free_port()
        each_way = round(round_trip / 2 * 1e6)
        command = [program, str(self.port), str(server_port), str(each_way)]
        if logs:
            command.append("log")
        self.process = Process(stack, command, temporary_folder(stack))
        self.process.wait_until_ready("the proxy", lambda: self.process.log.read_text().startswith("ready\n"))
        stack.callback(self.require_running)

    def require_running(self) -> None:
        if self.process.poll() is not None:
            sys.exit(f"the proxy has ended:\n{self.process.log.read_text()[-200:]}")

    def cpu_seconds(self) -> float:
        return int(Path(f"/proc/{self.process.pid}/schedstat").read_text().split()[0]) / 1e9

    def packets(self) -> list[Packet]:
        """In the order in which they left."""
        # The first line is "ready", and the last may be incomplete.
        lines = self.process.log.read_text().split("\n")[1:-1]
        return [Packet(kind, int(entered) / 1e9, int(left) / 1e9) for kind, entered, left in map(str.split, lines)]

    def connections(self) -> int:
        return sum(packet.kind == "connect" for packet in self.packets())

    def wait_for_silence(self) -> None:
        time.sleep(QUIET_SECONDS)
        wait_until("silence", lambda: time.time() - self.process.log.stat().st_mtime > QUIET_SECONDS, pause=0.05)

    def trips(self, start: float, end: float) -> int:
        """The longest chain of request, reply, request and so on, in which each entered after the one before had left."""
        legs = 0
        reached = start
        for packet in self.packets():
            is_clients_turn = legs % 2 == 0
            if packet.is_from_client == is_clients_turn and packet.entered >= reached and packet.left <= end:
                legs += 1
                reached = packet.left
        return legs // 2
