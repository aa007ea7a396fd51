# SPDX-License-Identifier: Apache-2.0
"""The searches of scripts/model."""

import argparse
import os
import sys
from concurrent.futures import ThreadPoolExecutor

from Benchmarks.servers.processes import exit_on_signals

from . import flaws
from .bounds import Bounds, bounds, loss_bounds
from .flaws import FLAWS, Flaw
from .search import UnfinishedSearchError, search

SEARCHES: list[Bounds] = [
    bounds("x x", slow=1, breaks=1, grants=3),
    bounds("x x", slow=2, breaks=0, grants=3),
    bounds("x s", "BATCHED", slow=1, breaks=1, grants=3),
    bounds("s s", slow=2, breaks=0, grants=3),
    bounds("x x x", slow=0, breaks=0, grants=3),
    bounds("x x x", "BATCHED", slow=0, breaks=0, grants=3),
    bounds("x s s", slow=0, breaks=0, grants=3),
    bounds("x s s", "BATCHED", slow=0, breaks=0, grants=3),
    bounds("x s p2", slow=0, breaks=0, grants=3),
    bounds("p2 p2 p2", slow=0, breaks=0, grants=3),
    bounds("p2 p2 p2", "BATCHED", slow=0, breaks=0, grants=3),
    flaws.RESTARTS,
    flaws.LONG_LEASE,
    flaws.SNAPSHOTS,
    flaws.EVICTIONS,
    flaws.REPLACEMENT,
    flaws.FAILOVER,
    flaws.SENTINEL,
]

SOAK_SEARCHES: list[Bounds] = [
    bounds("x x", "BATCHED", slow=2, breaks=0, grants=3),
    bounds("x x", "ONE_MICROSECOND", slow=2, breaks=0, grants=3),
    bounds("x x", "BATCHED", "ONE_MICROSECOND", slow=2, breaks=0, grants=3),
    bounds("x s", slow=2, breaks=0, grants=3),
    bounds("x s p2", "BATCHED", slow=0, breaks=0, grants=3),
    flaws.SENTINEL_RESTART,
    bounds("x x", "BATCHED", slow=2, breaks=1, grants=3),
    # The example client, docs/redis_client.py.
    bounds("x x", "TWO_CONNECTIONS", "MESSAGE_IS_HINT", slow=2, breaks=0, grants=3),
    bounds("x x x", slow=1, breaks=0, grants=3),
    bounds("p2 p2 p2", "BATCHED", slow=1, breaks=1, grants=3),
    loss_bounds("x x", "EVICTIONS", "RESTARTS", losses=2),
    loss_bounds("x x", "REPLACEMENT", "RESTARTS", losses=1),
    loss_bounds("x s", "FAILOVER", "RESTARTS", losses=1),
    loss_bounds("x s", "SENTINEL", "STRANGER", losses=0),
]


def holds(limits: Bounds) -> bool:
    result = search(limits)
    if result.violated is None:
        print(f"holds in {result.states:>10,} states: {limits}", flush=True)
        return True
    shortest = search(limits, breadth_first=True)
    print(f"FAILED: {limits}: {shortest.violated} is violated by this run:\n{shortest.run}", flush=True)
    return False


def is_caught(flaw: Flaw, shows_run: bool = False) -> bool:
    if flaw.bounds not in SEARCHES + SOAK_SEARCHES:
        print(f"FAILED: {flaw.name}: no search shows that its bounds pass with the safeguard", flush=True)
        return False
    result = search(flaw.flawed_bounds(), flaw.edit, breadth_first=True)
    if shows_run:
        print(result.run)
    if result.violated == flaw.violates:
        print(f"caught, by {flaw.violates}: {flaw.name}", flush=True)
        return True
    print(f"FAILED: {flaw.name} should violate {flaw.violates}, but violates {result.violated or 'nothing'}", flush=True)
    return False


def main() -> bool:
    by_name = {flaw.name: flaw for flaw in FLAWS}
    parser = argparse.ArgumentParser(prog="scripts/model", description="Checks the Redis scripts with Spin.")
    parser.add_argument("--soak", action="store_true", default="DLOCK_SOAK" in os.environ, help="add larger bounds")
    parser.add_argument("--flaw", choices=by_name, metavar="NAME", help="remove this safeguard, and print the shortest bad run")
    options = parser.parse_args()
    if options.flaw:
        return is_caught(by_name[options.flaw], shows_run=True)

    exit_on_signals()
    pool = ThreadPoolExecutor(max_workers=2)
    try:
        searches = pool.map(holds, SEARCHES + (SOAK_SEARCHES if options.soak else []))
        catches = pool.map(is_caught, FLAWS)
        passed = [*searches, *catches]
    finally:
        # After Ctrl-C or an error, no further search begins.
        pool.shutdown(cancel_futures=True)
    return all(passed)


if __name__ == "__main__":
    try:
        sys.exit(0 if main() else 1)
    except UnfinishedSearchError as error:
        sys.exit(f"scripts/model: a search was not finished: {error}")
    except KeyboardInterrupt:
        sys.exit(130)
