# SPDX-License-Identifier: Apache-2.0
"""Finds the descendants of processes in /proc, and adds up their CPU time."""

import os
import time
from collections.abc import Iterable
from contextlib import suppress
from pathlib import Path


def proc(pid: int, pattern: str) -> str:
    """The text of a process's files in /proc; empty if it has ended."""
    try:
        return " ".join(path.read_text() for path in Path(f"/proc/{pid}").glob(pattern))
    except OSError:
        return ""


def children(pid: int) -> list[int]:
    return [int(word) for word in proc(pid, "task/*/children").split()]


def family(pids: Iterable[int]) -> list[int]:
    return [member for pid in pids for member in [pid, *family(children(pid))]]


def cpu(pids: list[int]) -> float:
    """CPU seconds so far, with those of living and ended children."""
    seconds = 0.0
    for pid in family(pids):
        with suppress(OSError):
            # The clock of clock_getcpuclockid(3): ticks are too coarse for an idle process.
            seconds += time.clock_gettime(~pid << 3 | 2)
            seconds += sum(map(int, proc(pid, "stat").rpartition(")")[2].split()[13:15])) / os.sysconf("SC_CLK_TCK")
    return seconds
