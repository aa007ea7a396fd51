# SPDX-License-Identifier: Apache-2.0
"""The system's ZooKeeper: one server, or an ensemble."""

import os
import re
import socket
from contextlib import ExitStack
from functools import partial
from pathlib import Path

from .nudge import Nudge
from .processes import Process, free_port, temporary_folder

JARS = Path("/usr/share/java")
CLASS_PATH = f"{JARS}/zookeeper.jar:{JARS}/slf4j-simple.jar"
TICKS = os.sysconf("SC_CLK_TCK")


def start_server(stack: ExitStack, index: int, port: int, members: str, forced_sync: bool) -> Process:
    folder = temporary_folder(stack)
    (folder / "myid").write_text(f"{index}\n")
    (folder / "zoo.cfg").write_text(
        f"dataDir={folder}\nclientPort={port}\nclientPortAddress=127.0.0.1\n"
        "tickTime=2000\ninitLimit=10\nsyncLimit=5\nmaxClientCnxns=0\n"
        f"admin.enableServer=false\n4lw.commands.whitelist=srvr\n{members}"
    )
    command = [
        "java",
        "-Xms256m",
        "-Xmx512m",
        f"-Dzookeeper.forceSync={'yes' if forced_sync else 'no'}",
        "-Dorg.slf4j.simpleLogger.defaultLogLevel=error",
        "-cp",
        CLASS_PATH,
        "org.apache.zookeeper.server.quorum.QuorumPeerMain",
        str(folder / "zoo.cfg"),
    ]
    return Process(stack, command, folder)


def read_mode(port: int) -> str:
    """The server's mode: standalone, leader or follower. Empty if it does not serve yet."""
    try:
        with socket.create_connection(("127.0.0.1", port), timeout=10) as connection, connection.makefile() as reply:
            connection.sendall(b"srvr")
            found = re.search(r"^Mode: (\S+)", reply.read(), re.MULTILINE)
    except OSError:
        return ""
    return found[1] if found else ""


class Ensemble:
    """One server alone, or several that elect a leader. With `forced_sync`, each write waits for the disk."""

    def __init__(self, stack: ExitStack, size: int, forced_sync: bool) -> None:
        self.ports = [free_port() for _ in range(size)]
        self.hosts = ",".join(f"127.0.0.1:{port}" for port in self.ports)
        members = ""
        if size > 1:
            members = "".join(f"server.{index}=127.0.0.1:{free_port()}:{free_port()}\n" for index in range(1, size + 1))
        self.processes = [start_server(stack, index, port, members, forced_sync) for index, port in enumerate(self.ports, 1)]
        for process, port in zip(self.processes, self.ports):
            process.wait_until_ready("ZooKeeper", partial(read_mode, port))
        self.modes = [read_mode(port) for port in self.ports]
        stack.callback(Nudge(self.ports).stop)

    @property
    def one(self) -> int:
        """The port of the server for a client with one session: a follower if there is one, as most servers are."""
        return next((port for port, mode in zip(self.ports, self.modes) if mode == "follower"), self.ports[0])

    def cpu_seconds(self) -> float:
        """The processor time of all the servers so far."""
        total = 0
        for process in self.processes:
            fields = Path(f"/proc/{process.pid}/stat").read_text().rpartition(")")[2].split()
            total += int(fields[11]) + int(fields[12])
        return total / TICKS

    def pin(self, cores: set[int]) -> None:
        for process in self.processes:
            process.pin(cores)
