# SPDX-License-Identifier: Apache-2.0
"""Judges the holds of one name by the times that its contenders have logged."""

import math
from collections.abc import Iterable
from typing import NamedTuple


class Hold(NamedTuple):
    """Times are on the machine's monotonic clock. `began` and `ended` are read under the lock."""

    process: int
    asked: float
    began: float
    ended: float


class Verdict(NamedTuple):
    holds: int
    hand_overs: int
    # Holds that began while an earlier caller waited. Two calls can also swap on their way to the server.
    out_of_order: int
    # Holds of a process that had the lock already during the same wait of another.
    overtakes: int
    longest_wait: float
    overlaps: int


def judge(log: Iterable[Hold], start: float, end: float) -> Verdict:
    """Counts the holds that began from `start` to `end`, and all overlaps. Each wait must have ended in a hold."""
    holds = sorted(log, key=lambda hold: hold.began)
    counted = hand_overs = out_of_order = overtakes = 0
    last_began: dict[int, float] = {}
    last_process = None
    for hold, oldest_call in zip(holds, oldest_calls(holds), strict=True):
        if start <= hold.began < end:
            counted += 1
            if last_process not in (None, hold.process):
                hand_overs += 1
            if oldest_call < hold.asked:
                out_of_order += 1
            if oldest_call < last_began.get(hold.process, -math.inf):
                overtakes += 1
        last_began[hold.process] = hold.began
        last_process = hold.process
    # A starved process is served only after the end.
    waits = [hold.began - hold.asked for hold in holds if hold.began >= start]
    return Verdict(counted, hand_overs, out_of_order, overtakes, max(waits, default=0), count_overlaps(holds))


def oldest_calls(holds: list[Hold]) -> list[float]:
    """For each hold, the time of the first call among those that were served after it."""
    calls = []
    oldest = math.inf
    for hold in reversed(holds):
        calls.append(oldest)
        oldest = min(oldest, hold.asked)
    return calls[::-1]


def count_overlaps(holds: list[Hold]) -> int:
    overlaps = 0
    held_until = -math.inf
    for hold in holds:
        if hold.began < held_until:
            overlaps += 1
        held_until = max(held_until, hold.ended)
    return overlaps
