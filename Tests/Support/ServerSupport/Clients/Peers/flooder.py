# SPDX-License-Identifier: Apache-2.0
"""An owner of `dlock serve` that holds a lock, and writes requests as fast as it can without reading the answers.

    flooder.py DLOCK TTL_SECONDS

It prints `held`, and floods until it gets a line. Then it reads all answers, and prints what is missing, or `complete`.
"""

import json
import os
import select
import subprocess
import sys
import time
from collections import Counter

HELD = 0


def line(**fields):
    return json.dumps(fields).encode() + b"\n"


def round_of_requests(first_id):
    """Returns the lines, the number of ids that they open, and the number of `error` events that they cause."""
    lines = []
    for number in range(20):
        lines.append(line(op="acquire", id=first_id + number, names=[f"flood-{number}"], clock=time.monotonic()))
    lines.append(line(op="once", id=first_id + 20, names=["job"], each="day", zone="Europe/Berlin", clock=time.monotonic()))
    lines += [line(op="release", id=first_id + number) for number in range(21)]
    lines += [line(op="clock", clock=time.monotonic())] * 1000
    lines += [b"?\n"] * 300
    lines.append(line(op="clock", clock=0, padding=[0] * 20_000))
    return b"".join(lines), 21, 301


def main():
    serve = subprocess.Popen([sys.argv[1], "serve"], stdin=subprocess.PIPE, stdout=subprocess.PIPE)
    requests = serve.stdin.fileno()
    serve.stdout.readline()
    os.write(requests, line(op="acquire", id=HELD, names=["first"], ttl_seconds=float(sys.argv[2]), clock=time.monotonic()))
    print(json.loads(serve.stdout.readline())["event"], flush=True)

    os.set_blocking(requests, False)
    unwritten, next_id, errors = b"", HELD + 1, 0
    while not select.select([sys.stdin], [requests], [])[0]:
        if not unwritten:
            unwritten, opened, refused = round_of_requests(next_id)
            next_id += opened
            errors += refused
        unwritten = unwritten[os.write(requests, unwritten) :]

    # `dlock serve` may have stopped reading, so another process writes the rest while this one reads.
    os.set_blocking(requests, True)
    if os.fork() == 0:
        serve.stdin.write(unwritten + line(op="release", id=HELD))
        serve.stdin.flush()
        os._exit(0)
    ends, of_hold, seen_errors = Counter(), [], 0
    while len(ends) < next_id:
        event = json.loads(serve.stdout.readline())
        seen_errors += event["event"] == "error"
        if event["event"] == "ended":
            ends[event["id"]] += 1
        if event.get("id") == HELD and event["event"] != "renewed":
            of_hold.append(event)
    os.wait()
    serve.stdin.close()
    seen = (seen_errors, max(ends.values()), of_hold, serve.stdout.read(), serve.wait())
    expected = (errors, 1, [{"event": "ended", "id": HELD}], b"", 0)
    print("result", "complete" if seen == expected else f"{seen}, and not {expected}", flush=True)


main()
